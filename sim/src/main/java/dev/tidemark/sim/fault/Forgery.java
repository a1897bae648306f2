package dev.tidemark.sim.fault;

import dev.tidemark.env.Directory;
import dev.tidemark.env.LogFile;
import dev.tidemark.protocol.batch.BatchHeader;
import dev.tidemark.protocol.batch.StoredRecords;
import dev.tidemark.sim.ClusterNode;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.util.List;
import java.util.zip.CRC32C;

/** Changes a stored record so that its batch stays valid, as a replication bug would leave it. */
public final class Forgery {
  private static final int CRC_POSITION = 17;

  private Forgery() {}

  /**
   * Changes one byte of the last value, or of its last header, in the batch that ends at {@code
   * offset}. Returns false if there is no such batch or value.
   */
  public static boolean forge(ClusterNode node, String dirName, long offset) throws IOException {
    Directory dir = node.directoryOf(dirName);
    BatchHeader batch = new BatchHeader();
    for (String name : dir.list().stream().filter(one -> one.endsWith(".log")).toList()) {
      byte[] bytes = dir.readAll(name);
      for (int at = 0; at < bytes.length; at += (int) batch.sizeInBytes()) {
        if (batch.wrap(ByteBuffer.wrap(bytes), at).lastOffset() == offset) {
          ByteBuffer whole = ByteBuffer.wrap(bytes).slice(at, (int) batch.sizeInBytes());
          boolean hasValue = change(whole, offset);
          if (hasValue) {
            try (LogFile file = dir.open(name, Directory.OpenMode.READ_WRITE)) {
              file.write(whole, at);
              file.sync();
            }
          }
          return hasValue;
        }
      }
    }
    return false;
  }

  private static boolean change(ByteBuffer batch, long offset) {
    List<StoredRecords.Stored> records = StoredRecords.of(batch.duplicate());
    StoredRecords.Stored last = records.isEmpty() ? null : records.get(records.size() - 1);
    if (last == null || last.offset() != offset || last.value() == null) {
      return false;
    }
    int lastValueByte = batch.limit() - 2; // the count of headers follows
    batch.put(lastValueByte, (byte) (batch.get(lastValueByte) + 1));
    CRC32C crc = new CRC32C();
    crc.update(batch.duplicate().position(BatchHeader.CRC_COVERS_FROM));
    batch.putInt(CRC_POSITION, (int) crc.getValue());
    return true;
  }
}
