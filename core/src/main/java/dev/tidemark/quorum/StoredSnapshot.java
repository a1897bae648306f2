package dev.tidemark.quorum;

import dev.tidemark.env.Directory;
import dev.tidemark.env.Directory.OpenMode;
import dev.tidemark.env.LogFile;
import dev.tidemark.log.common.CorruptLogException;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.ByteBuffer;
import java.util.function.Function;
import org.apache.kafka.common.record.internal.MemoryRecords;
import org.apache.kafka.common.record.internal.Records;
import org.apache.kafka.common.record.internal.UnalignedMemoryRecords;
import org.apache.kafka.common.record.internal.UnalignedRecords;
import org.apache.kafka.server.common.OffsetAndEpoch;
import org.apache.kafka.snapshot.RawSnapshotReader;

/**
 * A complete snapshot in the metadata log's directory. Its file is open only during reads. A read
 * from its start verifies all of it.
 */
final class StoredSnapshot implements RawSnapshotReader {
  private final Directory dir;
  private final SnapshotId id;
  private final long sizeInBytes;
  private final Function<IOException, UncheckedIOException> onFailure;

  StoredSnapshot(
      Directory dir, SnapshotId id, Function<IOException, UncheckedIOException> onFailure)
      throws IOException {
    this.dir = dir;
    this.id = id;
    this.sizeInBytes = dir.size(id.fileName());
    this.onFailure = onFailure;
    if (sizeInBytes == 0) { // Raft would reject each FetchSnapshot without a read
      throw new CorruptLogException(dir.path() + "/" + id.fileName() + " is empty");
    }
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
    try {
      return position == 0
          ? MetadataSnapshots.readVerified(dir, id.fileName()).slice(0, length)
          : readPart(position, length);
    } catch (IOException e) {
      throw onFailure.apply(e);
    }
  }

  private ByteBuffer readPart(long position, int length) throws IOException {
    ByteBuffer bytes = ByteBuffer.allocate(length);
    try (LogFile file = dir.open(id.fileName(), OpenMode.READ)) {
      if (file.read(bytes, position) < length) {
        throw new IOException(file.path() + " is shorter than " + sizeInBytes + " bytes");
      }
    }
    return bytes.flip();
  }
}
