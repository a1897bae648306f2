package dev.tidemark.tier.leader;

import static java.util.Objects.requireNonNull;

import dev.tidemark.config.BrokerConfig;
import dev.tidemark.config.RemoteConfigs;
import dev.tidemark.controller.config.TierConfigRules;
import dev.tidemark.env.Directory;
import dev.tidemark.env.Shard;
import dev.tidemark.env.Timers;
import dev.tidemark.log.common.LogId;
import dev.tidemark.membership.LedPartitionCalls;
import dev.tidemark.metadata.HiddenConfigs;
import dev.tidemark.metadata.MetadataListener;
import dev.tidemark.metadata.MetadataView;
import dev.tidemark.metadata.TierMark;
import dev.tidemark.metadata.TierMarks;
import dev.tidemark.partition.Partitions;
import dev.tidemark.replica.HostedReplica;
import dev.tidemark.replica.PartitionLeader;
import dev.tidemark.replica.PartitionReplica;
import dev.tidemark.tier.BucketStatus;
import dev.tidemark.tier.ClientLog;
import dev.tidemark.tier.RemoteStatus;
import dev.tidemark.tier.Tiers;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.SortedSet;
import java.util.TreeSet;
import java.util.function.BiConsumer;
import org.apache.kafka.common.Uuid;
import org.apache.kafka.common.config.ConfigResource;
import org.apache.kafka.image.MetadataDelta;
import org.apache.kafka.image.MetadataImage;
import org.apache.kafka.image.TopicImage;
import org.jspecify.annotations.Nullable;

/**
 * One data shard's periodic work on tiered partitions. It sets no timer and makes no request while
 * the cluster has no tiered topic. See docs/internals/tiering.md.
 */
public final class TierUpkeep implements Tiers.Upkeep, MetadataListener {
  private static final int PARTITIONS_PER_EVENT = 100;

  /** Caps the interval, since the owner object's lifetime is a multiple of it. */
  private static final long MAX_PASS_MS = 60_000;

  private final Shard shard;
  private final MetadataView view;
  private final Partitions partitions;
  private final LedPartitionCalls calls;
  private final Tiers tiers;
  private final List<Directory> restored;
  private final LeaderContext context;
  private final @Nullable Steward steward;
  private final long passMs;
  private final Map<LogId, TieredLeader> leaders = new LinkedHashMap<>();

  /** These outlast a role, or frequent elections would keep restarting their wait. */
  private final Map<LogId, Sweep> sweeps = new LinkedHashMap<>();

  private Timers.@Nullable Timer nextPass;
  private TierMarks.Owner seenOwner = new TierMarks.Owner("", "", "");
  private boolean isRunning;

  /**
   * Creates the upkeep without starting it.
   *
   * @param restored the node's log directories that have a {@link RestoredMarker}; thread-safe
   * @param onDamage has the scrubber check a log at an offset
   */
  public TierUpkeep(
      Shard shard,
      BrokerConfig config,
      MetadataView view,
      Partitions partitions,
      LedPartitionCalls calls,
      List<Directory> restored,
      BiConsumer<LogId, Long> onDamage) {
    this.shard = shard;
    this.view = view;
    this.partitions = partitions;
    this.calls = calls;
    this.tiers = partitions.tiers();
    this.restored = restored;
    this.passMs = Math.min(MAX_PASS_MS, config.get(RemoteConfigs.TASK_INTERVAL_MS));
    Ownership ownership =
        new Ownership(shard, view, tiers, () -> !restored.isEmpty(), passMs, this::passSoon);
    this.context =
        new LeaderContext(
            shard.inApplicationTime(),
            tiers,
            partitions.proofs(),
            ownership,
            new UploadSlots(shard),
            config,
            onDamage);
    this.steward =
        partitions.share().index() == 0 ? new Steward(context, view, shard.clock()) : null;
  }

  /** Call once the logs are open. */
  public void start() {
    isRunning = true;
    if (steward != null && !restored.isEmpty()) {
      new Disowning(shard, view, tiers.updates(), restored).proceed();
    }
    if (isNeeded()) {
      passSoon();
    }
  }

  public void stop() {
    isRunning = false;
    tiers.stop();
    context.slots().stop();
    leaders.values().forEach(TieredLeader::abandon);
  }

  /** Checks a replica that has just applied metadata as the leader, and may end that role. */
  public void onLeading(HostedReplica replica) {
    HistoryRestart.startIfNeeded(replica, tiers.markOf(replica.log().id()), calls, shard.timers());
  }

  @Override
  public void onMetadataUpdate(MetadataDelta delta, MetadataImage image) {
    tiers.onMetadataUpdate(delta);
    if (!isRunning || delta.configsDelta() == null) {
      return;
    }
    TierMarks.Owner owner = TierMarks.owner(image);
    boolean isNew = nextPass == null && isNeeded();
    if (isNew
        || !owner.equals(seenOwner)
        || (HiddenConfigs.changesOtherConfigs(delta) && Steward.hasOpenClaim(image))) {
      passSoon();
    }
    seenOwner = owner;
  }

  private boolean isNeeded() {
    return !topics().isEmpty()
        || !TierMarks.topics(view.image()).isEmpty()
        || Steward.hasOpenClaim(view.image());
  }

  /** The topics that are tiered or were. */
  private SortedSet<String> topics() {
    SortedSet<String> names = new TreeSet<>();
    MetadataImage image = view.image();
    image
        .configs()
        .resourceData()
        .forEach((resource, configs) -> {
          if (TierConfigRules.isEnabledIn(configs.data())
              && resource.type() == ConfigResource.Type.TOPIC) {
            names.add(resource.name());
          }
        });
    for (Uuid id : TierMarks.topics(image)) {
      TopicImage topic = image.topics().getTopic(id);
      if (topic != null) {
        names.add(topic.name());
      }
    }
    return names;
  }

  private void passSoon() {
    schedulePass(0);
  }

  private void schedulePass(long delayMs) {
    Timers.Timer replaced = nextPass;
    nextPass = shard.timers().schedule(delayMs, this::pass);
    if (replaced != null) {
      replaced.cancel();
    }
  }

  private void pass() {
    nextPass = null;
    if (!isRunning) {
      return;
    }
    if (isNeeded()) {
      schedulePass(passMs);
    }
    sweeps.keySet().removeIf(this::forgetIfGone);
    List<HostedReplica> replicas = new ArrayList<>();
    topics().forEach(topic -> partitions.forEachOf(topic, replicas::add));
    boolean isOnDuty = steward != null && steward.isOnDuty();
    if (nextPass != null
        && (isOnDuty || replicas.stream().anyMatch(replica -> replica.leader() != null))
        && (tiers.bucket().location() != null
            || replicas.stream().anyMatch(replica -> replica.log().config().isTiered()))) {
      context.ownership().check(isOnDuty);
    } else {
      context.ownership().onUnused();
    }
    if (steward != null && restored.isEmpty()) {
      steward.step();
    }
    visit(replicas, 0);
  }

  private boolean forgetIfGone(LogId id) {
    boolean isGone = partitions.replica(id.topicId(), id.partition()) == null;
    if (isGone) {
      leaders.remove(id);
      tiers.badObjects().forget(id);
    }
    return isGone;
  }

  private void visit(List<HostedReplica> replicas, int from) {
    int to = Math.min(replicas.size(), from + PARTITIONS_PER_EVENT);
    if (!isRunning) {
      return;
    }
    if (to < replicas.size()) {
      shard.execute(() -> visit(replicas, to));
    }
    for (HostedReplica replica : replicas.subList(from, to)) {
      PartitionLeader leader = replica.leader();
      if (leader != null) {
        leaderOf(leader).step();
        requireNonNull(sweeps.get(leader.log().id())).step();
      }
    }
  }

  private TieredLeader leaderOf(PartitionLeader role) {
    LogId id = role.log().id();
    sweeps.computeIfAbsent(id, absent -> new Sweep(context, id));
    return leaders.compute(
        id,
        (key, known) ->
            known != null && known.isFor(role) ? known : new TieredLeader(context, role));
  }

  @Override
  public RemoteStatus statusOf(PartitionReplica replica) {
    ClientLog log = tiers.clientLog(replica);
    if (replica instanceof PartitionLeader leader) {
      return leaderOf(leader).status(log);
    }
    TierMark mark = log.mark();
    return new RemoteStatus(
        log.startOffset(),
        Math.max(log.startOffset(), mark.endOffset()),
        mark.summary().bytes(),
        0,
        0,
        tiers.badObjects().of(replica.log().id(), mark),
        null,
        tiers.badObjects().endOffsetOf(replica.log().id(), mark),
        false);
  }

  @Override
  public BucketStatus bucketStatus() {
    return context.ownership().status();
  }
}
