package dev.tidemark.cli.backup.store;

import dev.tidemark.env.ObjectStore.Content;
import dev.tidemark.server.fs.FileOperationException;
import dev.tidemark.server.fs.WindowsFiles;
import java.io.BufferedInputStream;
import java.io.Closeable;
import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;
import java.io.RandomAccessFile;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.security.MessageDigest;
import java.util.Arrays;
import java.util.BitSet;
import java.util.UUID;
import java.util.concurrent.atomic.AtomicLong;

/**
 * Temporary space for the chunks that are not uploaded yet. They share the blocks of one file, so
 * any number of partitions needs one descriptor. The file has no name, and so ends with the
 * process, even after {@code kill -9}.
 */
final class Spool implements Closeable {
  private static final int BLOCK_BYTES = 32 << 10;

  private final Path directory;

  /** Not a channel, which the interruption of one stalled upload would close for all. */
  private final RandomAccessFile file;

  private final BitSet usedBlocks = new BitSet();
  private final AtomicLong bytes = new AtomicLong();

  Spool(Path directory) throws IOException {
    this.directory = directory;
    try {
      Path path = directory.resolve("tidemark-backup-" + UUID.randomUUID());
      PrivateFiles.open(path, StandardOpenOption.CREATE_NEW).close();
      file = new RandomAccessFile(path.toFile(), "rw");
      WindowsFiles.delete(path);
    } catch (IOException e) {
      throw failure(e);
    }
  }

  private IOException failure(IOException cause) {
    return FileOperationException.of("use a temporary file in TMPDIR", directory, cause);
  }

  /** The size of all pieces that are open. */
  long bytes() {
    return bytes.get();
  }

  private synchronized int allocate() {
    int block = usedBlocks.nextClearBit(0);
    usedBlocks.set(block);
    return block;
  }

  private synchronized void release(int block) {
    usedBlocks.clear(block);
  }

  private synchronized void writeAt(long place, byte[] source, int offset, int length)
      throws IOException {
    try {
      file.seek(place);
      file.write(source, offset, length);
    } catch (IOException e) {
      throw failure(e);
    }
  }

  private synchronized void readAt(long place, byte[] target, int offset, int length)
      throws IOException {
    try {
      file.seek(place);
      file.readFully(target, offset, length);
    } catch (IOException e) {
      throw failure(e);
    }
  }

  Piece newPiece() {
    return new Piece();
  }

  /** The bytes of one chunk. It has no buffer, and {@link #discard} frees its blocks. */
  final class Piece extends OutputStream {
    private final MessageDigest digest = Content.newDigest();
    private int[] blocks = new int[1];
    private int blockCount;
    private long size;

    @Override
    public void write(int one) throws IOException {
      write(new byte[] {(byte) one}, 0, 1);
    }

    @Override
    public void write(byte[] source, int offset, int length) throws IOException {
      digest.update(source, offset, length);
      for (int done = 0; done < length; ) {
        if (size == (long) blockCount * BLOCK_BYTES) {
          blocks = blockCount < blocks.length ? blocks : Arrays.copyOf(blocks, 2 * blockCount);
          blocks[blockCount++] = allocate();
        }
        int count = withinBlock(size, length - done);
        writeAt(placeOf(size), source, offset + done, count);
        done += count;
        size += count;
        bytes.addAndGet(count);
      }
    }

    private long placeOf(long position) {
      return (long) blocks[(int) (position / BLOCK_BYTES)] * BLOCK_BYTES + position % BLOCK_BYTES;
    }

    private static int withinBlock(long position, long length) {
      return (int) Math.min(length, BLOCK_BYTES - position % BLOCK_BYTES);
    }

    /** Ends the writing. */
    Content finish() {
      // The SDK reads a few kilobytes at a time.
      return Content.of(() -> new BufferedInputStream(read(), BLOCK_BYTES), size, digest);
    }

    InputStream read() {
      long end = size;
      return new InputStream() {
        private long position;

        @Override
        public int read() throws IOException {
          byte[] one = new byte[1];
          return read(one, 0, 1) < 0 ? -1 : Byte.toUnsignedInt(one[0]);
        }

        @Override
        public int read(byte[] target, int offset, int length) throws IOException {
          if (position == end) {
            return length == 0 ? 0 : -1;
          }
          int count = withinBlock(position, Math.min(length, end - position));
          readAt(placeOf(position), target, offset, count);
          position += count;
          return count;
        }
      };
    }

    void discard() {
      Arrays.stream(blocks, 0, blockCount).forEach(Spool.this::release);
      bytes.addAndGet(-size);
      blockCount = 0;
      size = 0;
    }
  }

  @Override
  public synchronized void close() throws IOException {
    file.close();
  }
}
