package dev.tidemark.quorum;

import dev.tidemark.env.Directory;
import dev.tidemark.env.Directory.OpenMode;
import dev.tidemark.env.LogFile;
import dev.tidemark.log.common.CorruptLogException;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.ByteBuffer;
import java.util.function.Consumer;
import org.apache.kafka.common.record.internal.MemoryRecords;
import org.apache.kafka.common.record.internal.UnalignedMemoryRecords;
import org.apache.kafka.server.common.OffsetAndEpoch;
import org.apache.kafka.snapshot.RawSnapshotWriter;
import org.jspecify.annotations.Nullable;

/**
 * A snapshot that Raft is writing, either its own or one fetched from the leader. It has a
 * temporary name until it is complete, synced and verified, so a file with a snapshot's name is
 * always complete.
 */
final class RawSnapshotFile implements RawSnapshotWriter {
  private final Directory dir;
  private final SnapshotId id;
  private final Consumer<SnapshotId> onFrozen;
  private @Nullable LogFile file;
  private long position;
  private boolean frozen;

  /** {@code onFrozen} is called once the snapshot is durable under its final name. */
  RawSnapshotFile(Directory dir, SnapshotId id, Consumer<SnapshotId> onFrozen) throws IOException {
    this.dir = dir;
    this.id = id;
    this.onFrozen = onFrozen;
    LogFile opened = dir.open(id.partName(), OpenMode.READ_WRITE);
    try {
      opened.truncate(0);
    } catch (IOException e) {
      opened.close();
      throw e;
    }
    this.file = opened;
  }

  @Override
  public OffsetAndEpoch snapshotId() {
    return id.asOffsetAndEpoch();
  }

  @Override
  public long sizeInBytes() {
    return position;
  }

  @Override
  public void append(MemoryRecords records) {
    append(records.buffer());
  }

  @Override
  public void append(UnalignedMemoryRecords records) {
    append(records.buffer());
  }

  private void append(ByteBuffer bytes) {
    int length = bytes.remaining();
    try {
      open().write(bytes, position);
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
    position += length;
  }

  private LogFile open() {
    LogFile current = file;
    if (current == null) {
      throw new IllegalStateException(id.fileName() + " is closed or frozen");
    }
    return current;
  }

  @Override
  public boolean isFrozen() {
    return frozen;
  }

  @Override
  public void freeze() {
    LogFile current = open();
    file = null;
    try {
      try {
        current.sync();
      } finally {
        current.close();
      }
      verify();
      dir.rename(id.partName(), id.fileName());
      dir.sync();
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
    frozen = true;
    onFrozen.accept(id);
  }

  /** Raft drops the whole log for a fetched snapshot before it reads any of it. */
  private void verify() throws IOException {
    try {
      var _ = MetadataSnapshots.readVerified(dir, id.partName());
    } catch (CorruptLogException e) {
      dir.delete(id.partName());
      throw new IOException(
          e.getMessage()
              + ". It has replaced nothing. If it keeps arriving like this, restart the active controller",
          e);
    }
  }

  /** Deletes the file unless the snapshot is frozen. */
  @Override
  public void close() {
    LogFile current = file;
    file = null;
    if (current != null) {
      try {
        current.close();
        dir.delete(id.partName());
      } catch (IOException e) {
        throw new UncheckedIOException(e);
      }
    }
  }
}
