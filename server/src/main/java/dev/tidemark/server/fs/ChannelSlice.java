package dev.tidemark.server.fs;

import dev.tidemark.env.FileSlice;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.ByteBuffer;
import java.nio.channels.FileChannel;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;

/** A range of an open file. Immutable, so any thread may use it. */
public final class ChannelSlice implements FileSlice {
  private static final Path NULL_DEVICE = Path.of("/dev/null");

  /** Up to this size, copying costs less than opening the null device. */
  private static final int COPY_BYTES = 16 << 10;

  /**
   * Only Linux reads a file's pages when it sends them to the null device. Other systems, such as
   * macOS, map the file and never read it.
   */
  private static final boolean LOADS_BY_SENDFILE = "Linux".equals(System.getProperty("os.name"));

  private final OpenFile file;
  private final long position;
  private final int length;
  private final OpenFile.Truncation nextTruncation;

  ChannelSlice(OpenFile file, long position, int length) {
    this.file = file;
    this.position = position;
    this.length = length;
    this.nextTruncation = file.nextTruncation();
  }

  public OpenFile file() {
    return file;
  }

  public long position() {
    return position;
  }

  /**
   * Whether the file has since been truncated below the slice's end, so that its bytes may differ.
   */
  public boolean wasTruncated() {
    return nextTruncation.reachedBelow(position + length);
  }

  @Override
  public int length() {
    return length;
  }

  @Override
  public int read(ByteBuffer target, int offset) throws IOException {
    int limit = target.limit();
    target.limit(Math.min(limit, target.position() + length - offset));
    try {
      return ChannelLogFile.readFully(file, target, position + offset);
    } finally {
      target.limit(limit);
    }
  }

  @Override
  public void load() throws IOException {
    if (LOADS_BY_SENDFILE && length > COPY_BYTES) {
      file.use("read", this::sendToNullDevice);
    } else {
      ByteBuffer scratch = ByteBuffer.allocate(Math.min(length, COPY_BYTES));
      for (long offset = 0; offset < length; offset += COPY_BYTES) {
        read(scratch.clear(), (int) offset);
      }
    }
    file.resident().onLoaded(position, position + length, System.nanoTime());
  }

  /** Makes the kernel read the pages without copying them. */
  private long sendToNullDevice(FileChannel source) throws IOException {
    try (FileChannel sink = FileChannel.open(NULL_DEVICE, StandardOpenOption.WRITE)) {
      long total = 0;
      long sent;
      do {
        sent = source.transferTo(position + total, length - total, sink);
        total += sent;
      } while (sent > 0 && total < length);
      return total;
    }
  }

  @Override
  public void release() {
    try {
      file.release();
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }
}
