package dev.tidemark.server.net;

import dev.tidemark.server.fs.ChannelSlice;
import io.netty.channel.FileRegion;
import io.netty.util.AbstractReferenceCounted;
import java.io.IOException;
import java.nio.channels.WritableByteChannel;

/**
 * A file slice that holds no descriptor while it waits for the socket. With the native transport
 * its bytes are copied.
 */
final class UnpinnedSliceRegion extends AbstractReferenceCounted implements FileRegion {
  private final ChannelSlice slice;
  private long transferred;

  UnpinnedSliceRegion(ChannelSlice slice) {
    this.slice = slice;
  }

  @Override
  public long transferTo(WritableByteChannel target, long offset) throws IOException {
    long sent =
        slice
            .file()
            .use(
                "send",
                channel -> {
                  if (channel.size() < position() + count()) {
                    throw new IOException("it was truncated concurrently");
                  }
                  return channel.transferTo(position() + offset, count() - offset, target);
                });
    transferred += sent;
    return sent;
  }

  @Override
  public long position() {
    return slice.position();
  }

  @Override
  public long count() {
    return slice.length();
  }

  @Override
  public long transferred() {
    return transferred;
  }

  @Override
  @SuppressWarnings("deprecation") // the interface still requires it
  public long transfered() {
    return transferred;
  }

  @Override
  protected void deallocate() {
    slice.release();
  }

  @Override
  public FileRegion retain() {
    return retain(1);
  }

  @Override
  public FileRegion retain(int increment) {
    super.retain(increment);
    return this;
  }

  @Override
  public FileRegion touch() {
    return this;
  }

  @Override
  public FileRegion touch(Object hint) {
    return this;
  }
}
