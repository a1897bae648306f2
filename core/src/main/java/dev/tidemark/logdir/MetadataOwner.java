package dev.tidemark.logdir;

import dev.tidemark.env.Directory;
import java.io.ByteArrayInputStream;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.util.Properties;

/**
 * A file in the metadata log's directory with the cluster id and the node id. The log's records
 * contain neither id, so on a node with a single log directory, a {@code meta.properties} that was
 * edited or copied from elsewhere would otherwise go unnoticed.
 */
final class MetadataOwner {
  static final String FILE = "tidemark-owner";

  private static final String CLUSTER = "cluster.id";
  private static final String NODE = "node.id";

  private MetadataOwner() {}

  /**
   * Throws {@link LogDirRejectedException} if the log belongs to another identity. Creates the file
   * if it is missing, as in directories of earlier releases.
   */
  static void require(Directory logDir, Directory log, LogDirIdentity identity) throws IOException {
    if (!log.exists(FILE)) {
      write(log, identity);
      return;
    }
    Properties owner = new Properties();
    try {
      owner.load(new ByteArrayInputStream(log.readAll(FILE)));
    } catch (IllegalArgumentException e) { // a malformed escape, which is reported as damage below
      owner.clear();
    }
    requireSame(logDir, log, CLUSTER, owner, identity.clusterId());
    requireSame(logDir, log, NODE, owner, String.valueOf(identity.nodeId()));
  }

  private static void write(Directory log, LogDirIdentity identity) throws IOException {
    String text =
        (CLUSTER + "=" + identity.clusterId() + "\n") + (NODE + "=" + identity.nodeId() + "\n");
    log.writeAtomically(FILE, text.getBytes(StandardCharsets.UTF_8));
  }

  private static void requireSame(
      Directory logDir, Directory log, String key, Properties owner, String found) {
    String expected = owner.getProperty(key);
    if (!found.equals(expected)) {
      throw new LogDirRejectedException(
          "%s/%s has %s=%s, but %s/%s says that the metadata log belongs to %s=%s: one of the two files was edited or copied from elsewhere. Nothing was changed; set %s=%s again, or restore the file from a backup. If neither was, and only the second is damaged, delete %s."
              .formatted(
                  logDir.path(),
                  LogDirIdentity.FILE,
                  key,
                  found,
                  log.path(),
                  FILE,
                  key,
                  expected,
                  key,
                  expected,
                  FILE));
    }
  }
}
