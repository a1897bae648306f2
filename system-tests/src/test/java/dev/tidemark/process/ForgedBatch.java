package dev.tidemark.process;

import dev.tidemark.protocol.batch.BatchHeader;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.util.zip.CRC32C;

/** Makes a replica differ from the others without damaging it. */
final class ForgedBatch {
  private static final int CRC_POSITION = 17;

  private ForgedBatch() {}

  /**
   * Changes the last value of a segment's first batch, which must be uncompressed and without
   * headers.
   */
  static void writeInto(Path segment) throws IOException {
    ByteBuffer batch = ByteBuffer.wrap(Files.readAllBytes(segment));
    batch.limit((int) new BatchHeader().wrap(batch, 0).sizeInBytes());
    batch.put(batch.limit() - 2, (byte) (batch.get(batch.limit() - 2) ^ 1));
    CRC32C crc = new CRC32C();
    crc.update(batch.duplicate().position(BatchHeader.CRC_COVERS_FROM));
    batch.putInt(CRC_POSITION, (int) crc.getValue());
    try (var file = Files.newByteChannel(segment, StandardOpenOption.WRITE)) {
      file.write(batch);
    }
  }
}
