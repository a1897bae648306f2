package dev.tidemark.tier.leader;

import dev.tidemark.env.Directory;
import dev.tidemark.env.Reply;
import dev.tidemark.env.Shard;
import dev.tidemark.logdir.RestoredMarker;
import dev.tidemark.metadata.ClusterFeatures;
import dev.tidemark.metadata.MetadataView;
import dev.tidemark.metadata.TierMarks;
import dev.tidemark.tier.MarkUpdates;
import java.util.List;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Makes a cluster that was restored from an offline backup give up its owner token, since the
 * original may still use the bucket. Runs on shard 0.
 */
final class Disowning {
  private static final Logger LOG = LoggerFactory.getLogger(Disowning.class);
  private static final long RETRY_MS = 1_000;

  private final Shard shard;
  private final MetadataView view;
  private final MarkUpdates updates;
  private final List<Directory> restored;

  /** Empties {@code restored}, the log directories with a {@link RestoredMarker}, when done. */
  Disowning(Shard shard, MetadataView view, MarkUpdates updates, List<Directory> restored) {
    this.shard = shard;
    this.view = view;
    this.updates = updates;
    this.restored = restored;
  }

  void proceed() {
    TierMarks.Owner owner = TierMarks.owner(view.image());
    TierMarks.Owner disowned = TierMarks.disowned(view.image());
    if (!owner.equals(disowned) && ClusterFeatures.hasUpgradedFormat(view.image())) {
      updates.setOwner(owner, disowned, this::proceedLater);
      return;
    }
    List<Directory> logDirs = List.copyOf(restored);
    shard
        .background()
        .run(
            "restored",
            () -> {
              for (Directory logDir : logDirs) {
                RestoredMarker.remove(logDir);
              }
              return logDirs;
            },
            Reply.whenDone(failure -> {
              restored.clear();
              if (failure != null) {
                LOG.warn("Failed to remove the marker of a restore: {}", failure.getMessage());
              }
            }));
  }

  private void proceedLater() {
    shard.timers().schedule(RETRY_MS, this::proceed);
  }
}
