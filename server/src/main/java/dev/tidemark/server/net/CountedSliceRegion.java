package dev.tidemark.server.net;

import dev.tidemark.env.FileSlice;
import io.netty.channel.FileRegion;
import io.netty.util.AbstractReferenceCounted;
import java.io.IOException;
import java.nio.channels.WritableByteChannel;

/** A slice that Netty sends through {@link #transferTo}, and releases when it is done. */
abstract class CountedSliceRegion extends AbstractReferenceCounted implements FileRegion {
  private final FileSlice slice;
  private long transferred;

  CountedSliceRegion(FileSlice slice) {
    this.slice = slice;
  }

  /** Sends as much from {@code offset} on as the target accepts at once. */
  abstract long send(WritableByteChannel target, long offset) throws IOException;

  @Override
  public long transferTo(WritableByteChannel target, long offset) throws IOException {
    long sent = send(target, offset);
    transferred += sent;
    return sent;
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
