package dev.tidemark.quorum;

import dev.tidemark.env.Directory;
import dev.tidemark.env.Directory.OpenMode;
import dev.tidemark.env.LogFile;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.ByteBuffer;
import org.apache.kafka.common.record.internal.MemoryRecords;
import org.apache.kafka.common.record.internal.Records;
import org.apache.kafka.common.record.internal.UnalignedMemoryRecords;
import org.apache.kafka.common.record.internal.UnalignedRecords;
import org.apache.kafka.server.common.OffsetAndEpoch;
import org.apache.kafka.snapshot.RawSnapshotReader;

/** A complete snapshot in the metadata log's directory. Its file is open only during reads. */
final class StoredSnapshot implements RawSnapshotReader {
  private final Directory dir;
  private final SnapshotId id;
  private final long sizeInBytes;

  StoredSnapshot(Directory dir, SnapshotId id) throws IOException {
    this.dir = dir;
    this.id = id;
    this.sizeInBytes = dir.size(id.fileName());
  }

  @Override
  public OffsetAndEpoch snapshotId() {
    return id.asOffsetAndEpoch();
  }

  @Override
  public long sizeInBytes() {
    return sizeInBytes;
  }

  /** Returns fewer bytes at the end of the file. */
  @Override
  public UnalignedRecords slice(long position, int bytes) {
    int length = (int) Math.min(bytes, Math.max(0, sizeInBytes - position));
    return new UnalignedMemoryRecords(read(position, length));
  }

  @Override
  public Records records() {
    return MemoryRecords.readableRecords(read(0, Math.toIntExact(sizeInBytes)));
  }

  private ByteBuffer read(long position, int length) {
    ByteBuffer bytes = ByteBuffer.allocate(length);
    try (LogFile file = dir.open(id.fileName(), OpenMode.READ)) {
      if (file.read(bytes, position) < length) {
        throw new IOException(file.path() + " is shorter than " + sizeInBytes + " bytes");
      }
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
    return bytes.flip();
  }
}
