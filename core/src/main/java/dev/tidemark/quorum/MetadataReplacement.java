package dev.tidemark.quorum;

import dev.tidemark.env.Directory;
import dev.tidemark.log.file.FileNames;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.util.List;
import org.apache.kafka.common.Uuid;
import org.apache.kafka.server.common.ApiMessageAndVersion;
import org.jspecify.annotations.Nullable;

/**
 * Replaces the metadata log of a stopped node, and keeps the old one. The new directory is written
 * under a temporary name, and one rename commits it. After a crash, the old log is therefore either
 * untouched, or {@link #finish} completes the replacement. All methods block.
 */
public final class MetadataReplacement {
  private static final String LIVE = SingleVoterLog.LOG_ID.dirName();

  // None of these looks like a partition's directory.
  private static final String PARTIAL = "metadata.part";
  private static final String COMMITTED = "metadata.next";
  private static final String KEPT_PREFIX = "metadata.replaced.";

  private MetadataReplacement() {}

  /**
   * The start of a recovered quorum's log.
   *
   * @param voter the only voter
   * @param recoveryId random
   */
  public record Start(
      List<ApiMessageAndVersion> records,
      long endOffset,
      int epoch,
      QuorumVoter voter,
      String listenerName,
      Uuid recoveryId) {}

  /** Replaces the log with a snapshot that starts a new lineage. */
  public static void recover(Directory logDir, Start start, long nowMs) throws IOException {
    Directory dir = begin(logDir, lineageOf(logDir).after(start.recoveryId));
    SnapshotId id = new SnapshotId(start.endOffset, start.epoch);
    try (var snapshot = new SnapshotFile(dir, id, start.voter, start.listenerName, nowMs, nowMs)) {
      start.records.forEach(snapshot::write);
      snapshot.close(true);
    } catch (UncheckedIOException e) {
      throw new IOException(e.getMessage(), e);
    }
    var _ = MetadataSnapshots.readVerified(dir, id.fileName());
    dir.writeAtomically(FileNames.of(start.endOffset, FileNames.LOG), new byte[0]);
    QuorumStateFile.write(
        dir,
        new QuorumStateFile.Content(
            QuorumStateFile.NONE, start.epoch, QuorumStateFile.NONE, Uuid.ZERO_UUID));
    commit(logDir);
  }

  /** Replaces the log with an empty one, which fetches only from a quorum of this lineage. */
  public static void rejoin(Directory logDir, Lineage recovered) throws IOException {
    begin(logDir, recovered).writeAtomically(RefetchMarker.FILE, new byte[0]);
    commit(logDir);
  }

  private static Directory begin(Directory logDir, Lineage lineage) throws IOException {
    finish(logDir);
    logDir.delete(PARTIAL);
    Directory dir = logDir.directory(PARTIAL);
    dir.create();
    lineage.write(dir);
    return dir;
  }

  private static void commit(Directory logDir) throws IOException {
    logDir.sync();
    logDir.rename(PARTIAL, COMMITTED);
    finish(logDir);
  }

  /** Completes a committed replacement, if there is one. Call before the log is opened. */
  public static void finish(Directory logDir) throws IOException {
    if (!logDir.exists(COMMITTED)) {
      return;
    }
    logDir.sync();
    if (logDir.exists(LIVE)) {
      logDir.rename(LIVE, nextKeptName(logDir));
      logDir.sync();
    }
    logDir.rename(COMMITTED, LIVE);
    logDir.sync();
  }

  /** The name under which the next replacement keeps the present log. */
  public static String nextKeptName(Directory logDir) throws IOException {
    int number = 1;
    while (logDir.exists(KEPT_PREFIX + number)) {
      number++;
    }
    return KEPT_PREFIX + number;
  }

  /** The lineage with which the node would start. */
  public static Lineage lineageOf(Directory logDir) throws IOException {
    Directory dir = effective(logDir);
    return dir == null ? Lineage.ORIGINAL : Lineage.read(dir);
  }

  /** The log with which the node would start; null if it has none. */
  static @Nullable Directory effective(Directory logDir) throws IOException {
    String name = logDir.exists(COMMITTED) ? COMMITTED : LIVE;
    return logDir.exists(name) ? logDir.directory(name) : null;
  }
}
