package dev.tidemark.tier;

import dev.tidemark.env.FileSlice;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * Parts of downloaded ranges on their way to a client. A read after their eviction fails, which
 * closes the connection that has not taken them.
 */
final class HeapSlice implements FileSlice {
  private final int length;
  private final long madeMs;
  private volatile boolean wasRead;
  private volatile @Nullable List<ByteBuffer> parts;

  HeapSlice(List<ByteBuffer> parts, long madeMs) {
    this.length = parts.stream().mapToInt(ByteBuffer::limit).sum();
    this.madeMs = madeMs;
    this.parts = parts;
  }

  long madeMs() {
    return madeMs;
  }

  /** False for a slice that was dropped from its response. */
  boolean wasRead() {
    return wasRead;
  }

  boolean isReleased() {
    return parts == null;
  }

  @Override
  public int length() {
    return length;
  }

  @Override
  public int read(ByteBuffer target, int offset) throws IOException {
    List<ByteBuffer> sources = parts;
    if (sources == null) {
      throw new IOException("the client has not read its history, and others need the memory");
    }
    wasRead = true;
    int before = target.position();
    int skipped = offset;
    for (ByteBuffer source : sources) {
      if (skipped < source.limit() && target.hasRemaining()) {
        target.put(source.slice(skipped, Math.min(target.remaining(), source.limit() - skipped)));
      }
      skipped = Math.max(0, skipped - source.limit());
    }
    return target.position() - before;
  }

  @Override
  public void release() {
    parts = null;
  }
}
