package dev.tidemark.server.net;

import dev.tidemark.env.FileSlice;
import io.netty.util.concurrent.FastThreadLocal;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.channels.WritableByteChannel;

/**
 * A slice that has no file to send from, such as history from a bucket. It is copied only as the
 * socket accepts it, so a slow peer ties up no second copy.
 */
final class CopiedSliceRegion extends CountedSliceRegion {
  private static final int CHUNK_BYTES = 256 << 10;

  private static final FastThreadLocal<ByteBuffer> CHUNK =
      new FastThreadLocal<>() {
        @Override
        protected ByteBuffer initialValue() {
          return ByteBuffer.allocateDirect(CHUNK_BYTES);
        }
      };

  private final FileSlice slice;

  CopiedSliceRegion(FileSlice slice) {
    super(slice);
    this.slice = slice;
  }

  @Override
  long send(WritableByteChannel target, long offset) throws IOException {
    int length = (int) Math.min(CHUNK_BYTES, count() - offset);
    ByteBuffer chunk = CHUNK.get().clear().limit(length);
    int read = slice.read(chunk, (int) offset);
    if (read < length) {
      throw new IOException("a slice of %d bytes ends after %d".formatted(count(), offset + read));
    }
    return target.write(chunk.position(0).limit(length));
  }

  @Override
  public long position() {
    return 0;
  }
}
