package dev.tidemark.quorum;

import static java.nio.charset.StandardCharsets.UTF_8;

import dev.tidemark.env.Directory;
import java.io.IOException;
import java.util.Optional;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * A file that keeps a node from starting once it has learned that it must stay out of its cluster.
 * A service manager starts it again for ever, and whoever has told it may be down by then. The file
 * holds the message. It is in the metadata log's directory, which {@code quorum rejoin} replaces.
 * All methods block.
 */
public final class ExclusionMarker {
  private static final Logger LOG = LoggerFactory.getLogger(ExclusionMarker.class);
  private static final String FILE = "tidemark-excluded";

  private ExclusionMarker() {}

  /** Throws, with the stored message, if the node must not start. */
  public static void requireAbsent(Directory logDir) throws IOException {
    Optional<String> reason = read(logDir);
    if (reason.isPresent()) {
      throw new IOException(reason.get());
    }
  }

  /** Why the node must not start. {@code logDir} is the log directory with the metadata log. */
  public static Optional<String> read(Directory logDir) throws IOException {
    Directory dir = MetadataReplacement.effective(logDir);
    return dir != null && dir.exists(FILE)
        ? Optional.of(new String(dir.readAll(FILE), UTF_8).strip())
        : Optional.empty();
  }

  /** The node must stop even if the file cannot be written. */
  static void write(Directory metadataDir, String reason) {
    try {
      metadataDir.writeAtomically(FILE, (reason + "\n").getBytes(UTF_8));
    } catch (IOException e) {
      LOG.error("Cannot write {}/{}; disable this node's service", metadataDir.path(), FILE, e);
    }
  }

  static String explainCopy(int nodeId, Directory metadataDir) {
    return "node %d was running on another disk with the same directory id, so this disk is a copy, and stays out. To add this machine as a new node, empty its log directories, give it addresses of its own, remove node.id, and start it with --join. If this is the right disk, stop the other node for good, run 'rm \"%s/%s\"', and start this one; see docs/run/replace.md"
        .formatted(nodeId, metadataDir.path(), FILE);
  }
}
