package dev.tidemark.quorum;

import dev.tidemark.env.Directory;
import java.io.IOException;

/**
 * A file with which an operator lets a controller start without its metadata log, after removing it
 * from the voters. Unlike a new disk, this keeps the partitions in the same log directory. The file
 * is deleted once the log has records.
 */
public final class RefetchMarker {
  /** The suffix of messages about a damaged or missing metadata log. */
  public static final String SEE_RUNBOOK =
      "see 'When the metadata log is damaged' in docs/troubleshoot/metadata.md";

  static final String FILE = "tidemark-refetch";

  private RefetchMarker() {}

  /** {@code logDir} is the log directory that holds the metadata log. */
  public static boolean isIn(Directory logDir) throws IOException {
    String log = SingleVoterLog.LOG_ID.dirName();
    return logDir.exists(log) && logDir.directory(log).exists(FILE);
  }

  static void delete(Directory metadataDir) throws IOException {
    if (metadataDir.exists(FILE)) {
      metadataDir.delete(FILE);
    }
  }
}
