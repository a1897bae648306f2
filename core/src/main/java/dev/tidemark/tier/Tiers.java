package dev.tidemark.tier;

import static java.util.Objects.requireNonNull;

import dev.tidemark.env.ObjectStores;
import dev.tidemark.env.Shard;
import dev.tidemark.log.common.LogId;
import dev.tidemark.metadata.ClusterFeatures;
import dev.tidemark.metadata.EffectiveConfigs;
import dev.tidemark.metadata.MetadataView;
import dev.tidemark.metadata.RemoteKeys;
import dev.tidemark.metadata.TierMark;
import dev.tidemark.metadata.TierMarks;
import dev.tidemark.replica.PartitionLeader;
import dev.tidemark.replica.PartitionReplica;
import java.util.HashMap;
import java.util.Map;
import java.util.function.Consumer;
import org.apache.kafka.image.ConfigurationsImage;
import org.apache.kafka.image.MetadataDelta;
import org.jspecify.annotations.Nullable;

/** One data shard's access to tiered storage. Owned by that shard. */
public final class Tiers {
  /** The shard's work as a leader, as far as others ask about it. */
  public interface Upkeep {
    RemoteStatus statusOf(PartitionReplica replica);

    BucketStatus bucketStatus();
  }

  /** What a shard needs of its node. */
  public record Ports(
      String clusterId,
      ObjectStores stores,
      EffectiveConfigs configs,
      Overdraft overdraft,
      MarkUpdates.Sender sender) {}

  private final MetadataView view;
  private final BadObjects badObjects = new BadObjects();
  private final Bucket bucket;
  private final Downloads downloads;
  private final MarkUpdates updates;
  private final Map<LogId, TierMark> marks = new HashMap<>();
  private ConfigurationsImage marksFrom = ConfigurationsImage.EMPTY;
  private @Nullable Upkeep upkeep;

  public Tiers(Shard shard, MetadataView view, Ports ports, long cacheBytes) {
    this.view = view;
    this.bucket =
        new Bucket(
            shard,
            ports.stores,
            ports.clusterId,
            () -> RemoteKeys.location(ports.configs, view.image()),
            badObjects);
    this.downloads = new Downloads(shard, bucket, badObjects, cacheBytes, ports.overdraft);
    this.updates = new MarkUpdates(shard, ports.sender, this::markOf);
  }

  /** Call after the replicas have their roles and configs of the same metadata. */
  public void onMetadataUpdate(MetadataDelta delta) {
    if (delta.configsDelta() != null) {
      updates.onMetadataUpdate();
    }
  }

  /** The partition's mark in the metadata that this shard has. */
  @SuppressWarnings("ReferenceEquality") // an image without changes is reused
  public TierMark markOf(LogId id) {
    if (view.image().configs() != marksFrom) {
      marksFrom = view.image().configs();
      marks.clear();
    }
    TierMark mark = marks.get(id);
    if (mark == null) {
      mark = TierMarks.of(view.image(), id.topicId(), id.partition());
      if (mark.version() > 0) {
        marks.put(id, mark);
      }
    }
    return mark;
  }

  public ClientLog clientLog(PartitionReplica replica) {
    return new ClientLog(replica, markOf(replica.log().id()), this);
  }

  /**
   * Commits that the log starts at {@code offset} or above. Only then may the local log. See {@link
   * MarkUpdates#change}.
   */
  public void raiseStart(PartitionLeader leader, long offset, Consumer<Boolean> done) {
    updates.change(
        leader,
        mark -> {
          long start = mark.isActive() ? offset : Math.max(offset, leader.log().logStartOffset());
          return start > mark.startOffset() ? mark.startingAt(start) : null;
        },
        done);
  }

  public boolean hasCurrentFormat() {
    return ClusterFeatures.hasCurrentFormat(view.image());
  }

  public Bucket bucket() {
    return bucket;
  }

  public Downloads downloads() {
    return downloads;
  }

  public MarkUpdates updates() {
    return updates;
  }

  public BadObjects badObjects() {
    return badObjects;
  }

  public void setUpkeep(Upkeep running) {
    upkeep = running;
  }

  /** Null if the topic is not tiered. */
  public @Nullable RemoteStatus statusOf(PartitionReplica replica) {
    return replica.log().config().isTiered() ? requireNonNull(upkeep).statusOf(replica) : null;
  }

  public BucketStatus bucketStatus() {
    return requireNonNull(upkeep).bucketStatus();
  }

  public void stop() {
    bucket.stop();
    updates.stop();
  }
}
