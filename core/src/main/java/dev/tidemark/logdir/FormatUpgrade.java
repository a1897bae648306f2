package dev.tidemark.logdir;

import dev.tidemark.env.Directory;
import dev.tidemark.metadata.ClusterFeatures;
import java.io.IOException;
import org.apache.kafka.image.MetadataImage;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Raises the format version of a node's first log directory once the cluster has left a release
 * behind. That release then rejects the directory before it changes a file. Its feature check alone
 * would come too late: a broker replays its journal and votes before it registers, and a
 * controller-only node never registers.
 *
 * <p>The first directory is enough, since no node starts without it, and the control shard must not
 * wait for the others. The version is never lowered. Owned by the control shard.
 */
public final class FormatUpgrade {
  private static final Logger LOG = LoggerFactory.getLogger(FormatUpgrade.class);

  private final Directory metadataDir;
  private int version;
  private boolean hasFailed;

  /** {@code metadataDir} must be the instance that the node's {@link LogDirectory} uses. */
  public FormatUpgrade(Directory metadataDir, LogDirIdentity identity) {
    this.metadataDir = metadataDir;
    this.version = identity.formatVersion();
  }

  /** Call before the data shards see the image. Blocks. A failed write is repeated next time. */
  public void onCommit(MetadataImage image) {
    int needed = versionFor(image);
    if (version >= needed) {
      return;
    }
    try {
      LogDirIdentity.raiseFormat(metadataDir, needed);
      version = needed;
      LOG.info(
          "Raised {} to format version {}, which earlier releases reject",
          metadataDir.path(),
          needed);
    } catch (IOException | LogDirRejectedException e) {
      // Stopping would keep a node with a full disk from starting, and so from freeing space.
      if (!hasFailed) {
        LOG.warn(
            "Cannot raise the format version of {}, and will try again; do not start an earlier release on it: {}",
            metadataDir.path(),
            e.getMessage());
      }
      hasFailed = true;
    }
  }

  /** The lowest version that keeps out every release that lacks the image's level, or 0. */
  private static int versionFor(MetadataImage image) {
    if (ClusterFeatures.hasCurrentFormat(image)) {
      return LogDirIdentity.CURRENT_FORMAT;
    }
    return ClusterFeatures.hasUpgradedFormat(image) ? LogDirIdentity.UPGRADED_FORMAT : 0;
  }
}
