package dev.tidemark.server.net;

import dev.tidemark.server.fs.ChannelSlice;
import java.io.IOException;
import java.nio.channels.WritableByteChannel;

/**
 * A file slice that holds no descriptor while it waits for the socket. With the native transport
 * its bytes are copied.
 */
final class UnpinnedSliceRegion extends CountedSliceRegion {
  private final ChannelSlice slice;

  UnpinnedSliceRegion(ChannelSlice slice) {
    super(slice);
    this.slice = slice;
  }

  @Override
  long send(WritableByteChannel target, long offset) throws IOException {
    return slice
        .file()
        .use(
            "send",
            channel -> {
              if (channel.size() < position() + count()) {
                throw new IOException("it was truncated concurrently");
              }
              return channel.transferTo(position() + offset, count() - offset, target);
            });
  }

  @Override
  public long position() {
    return slice.position();
  }
}
