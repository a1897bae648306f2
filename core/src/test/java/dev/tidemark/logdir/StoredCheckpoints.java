package dev.tidemark.logdir;

import dev.tidemark.env.Directory;
import dev.tidemark.log.common.LogId;
import java.io.IOException;

/** Writes checkpoints for the tests of other packages. */
public final class StoredCheckpoints {
  private StoredCheckpoints() {}

  /** A checkpoint that lists one log, of which nothing is synced. */
  public static void write(Directory logDir, LogId id) throws IOException {
    write(logDir, id, 0);
  }

  public static void write(Directory logDir, LogId id, long recoveryPoint) throws IOException {
    LogDirCheckpoint checkpoint = new LogDirCheckpoint("boot");
    checkpoint.put(new LogDirCheckpoint.Entry(id, recoveryPoint, 0, 0));
    checkpoint.write(logDir);
  }
}
