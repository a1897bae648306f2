package dev.tidemark.cli.backup.store;

import dev.tidemark.protocol.batch.BatchHeader;
import java.io.BufferedInputStream;
import java.io.IOException;
import java.io.InputStream;
import java.nio.ByteBuffer;
import java.util.Arrays;
import org.jspecify.annotations.Nullable;

/** Reads and verifies the batches of a chunk, holding one batch at a time. */
public final class ChunkReader implements AutoCloseable {
  /** No Fetch response that a command accepts is larger. */
  private static final int MAX_BATCH_BYTES = 64 << 20;

  private static final int BUFFER_BYTES = 64 << 10;

  private final String file;
  private final Chunk expected;
  private final Chunk.Builder seen;
  private final InputStream in;
  private final BatchHeader header = new BatchHeader();
  private byte[] buffer = new byte[BatchHeader.SIZE];

  /** Reads what follows {@code prefix}, at whose end {@code rest} begins. */
  ChunkReader(String file, InputStream rest, Chunk prefix, Chunk chunk) {
    this.file = file;
    expected = chunk;
    seen = new Chunk.Builder(prefix);
    in = new BufferedInputStream(rest, BUFFER_BYTES);
  }

  static DamagedFileException tooShort(String file) {
    return new DamagedFileException(file, "is missing or too short");
  }

  /** Reads to the end. */
  void verify() throws IOException {
    while (next() != null) {
      // Reading a batch checks it.
    }
  }

  /** Returns a batch that is valid until the next call, or null at the end. */
  public @Nullable ByteBuffer next() throws IOException {
    long remaining = expected.bytes() - seen.bytes();
    if (remaining < BatchHeader.SIZE) {
      require(seen.build().equals(expected));
      return null;
    }
    fill(0, BatchHeader.SIZE);
    long size = header.wrap(ByteBuffer.wrap(buffer), 0).sizeInBytes();
    require(size >= BatchHeader.SIZE && size <= Math.min(remaining, MAX_BATCH_BYTES));
    if (size > buffer.length) {
      buffer = Arrays.copyOf(buffer, (int) size);
    }
    fill(BatchHeader.SIZE, (int) size - BatchHeader.SIZE);
    ByteBuffer batch = ByteBuffer.wrap(buffer, 0, (int) size);
    require(header.wrap(batch, 0).crcMatches());
    seen.add(batch);
    return batch;
  }

  private void fill(int position, int bytes) throws IOException {
    if (in.readNBytes(buffer, position, bytes) < bytes) {
      throw tooShort(file);
    }
  }

  private void require(boolean isIntact) throws DamagedFileException {
    if (!isIntact) {
      throw new DamagedFileException(file, "does not match its checksums");
    }
  }

  @Override
  public void close() throws IOException {
    in.close();
  }
}
