package dev.tidemark.link;

import dev.tidemark.env.Shard;
import dev.tidemark.freshness.ReadGates;
import dev.tidemark.freshness.SourcePoints;
import dev.tidemark.membership.ControllerChannel;
import dev.tidemark.metadata.HiddenConfigs;
import dev.tidemark.metadata.LinkConfig;
import dev.tidemark.metadata.MetadataListener;
import dev.tidemark.metadata.MetadataView;
import dev.tidemark.replica.HostedReplica;
import dev.tidemark.replica.PartitionLeader;
import dev.tidemark.replica.fetch.ReplicaFetcherConfig;
import dev.tidemark.tier.Tiers;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.function.LongConsumer;
import java.util.function.LongSupplier;
import org.apache.kafka.image.MetadataDelta;
import org.apache.kafka.image.MetadataImage;
import org.jspecify.annotations.Nullable;

/** The mirrors that one data shard leads, by link. Owned by that shard. */
public final class Mirrors implements SourcePoints, MetadataListener {
  private static final long LAG_INTERVAL_MS = 1_000;

  private final LinkContext context;
  private final MetadataView view;
  private final ReadGates gates;
  private final LinkQuotas quotas;
  private final Map<String, SourceCluster> sources = new TreeMap<>();
  private boolean isMeasuring;
  private boolean isStopped;

  /** The broker's means to reach its controller and the sources. */
  public record Ports(
      int nodeId,
      LongSupplier brokerEpoch,
      ControllerChannel controller,
      LinkDialers dialers,
      Tiers tiers) {}

  /** The instance must listen to {@code view} before the listener that applies roles does. */
  public Mirrors(
      Ports ports,
      Shard shard,
      MetadataView view,
      ReadGates gates,
      ReplicaFetcherConfig fetching,
      LinkQuotas quotas) {
    EpochRequests epochs =
        new EpochRequests(ports.nodeId, ports.brokerEpoch, ports.controller, shard.timers());
    this.context =
        new LinkContext(
            ports.nodeId, shard, fetching, ports.dialers, epochs, ports.tiers, new HashMap<>());
    this.view = view;
    this.gates = gates;
    this.quotas = quotas;
  }

  /** Starts copying for a replica that leads a mirror. It ends with the leader epoch. */
  public void onMirroring(HostedReplica replica) {
    PartitionLeader leader = replica.leader();
    SourceCluster source = leader == null || isStopped ? null : sourceOf(leader.link().name());
    if (leader != null && source != null) {
      source.add(replica, leader);
      measureLagLater();
    }
  }

  /** Null if the link is gone. The replica's state is then outdated, and about to be replaced. */
  private @Nullable SourceCluster sourceOf(String link) {
    return sources.computeIfAbsent(
        link,
        name -> {
          LinkConfig config = LinkConfig.all(view.image()).get(name);
          return config == null
              ? null
              : new SourceCluster(context, config, quotas.of(name), () -> sources.remove(name));
        });
  }

  @Override
  public void onMetadataUpdate(MetadataDelta delta, MetadataImage image) {
    if (sources.isEmpty() || !HiddenConfigs.changesOtherConfigs(delta)) {
      return;
    }
    Map<String, LinkConfig> links = LinkConfig.all(image);
    for (SourceCluster source : List.copyOf(sources.values())) {
      LinkConfig current = links.get(source.config().name());
      if (current != null && current.clusterId().equals(source.config().clusterId())) {
        source.onConfig(current);
      } else {
        sources.remove(source.config().name());
        source.close();
      }
    }
  }

  private @Nullable Mirror find(PartitionLeader leader) {
    SourceCluster source = sources.get(leader.link().name());
    return source == null ? null : source.find(leader);
  }

  @Override
  public void request(PartitionLeader mirror, boolean round, LongConsumer done) {
    Mirror found = find(mirror);
    if (found != null) {
      found.requestPoint(round, done);
    }
  }

  /** Null unless the leader is a mirror's. */
  public @Nullable MirrorStatus status(PartitionLeader leader) {
    Mirror found = find(leader);
    return found == null ? null : found.status(gates.lagMs(leader));
  }

  private void measureLagLater() {
    if (!isMeasuring && !sources.isEmpty()) {
      context.shard().timers().schedule(LAG_INTERVAL_MS, this::measureLag);
      isMeasuring = true;
    }
  }

  private void measureLag() {
    isMeasuring = false;
    for (SourceCluster source : sources.values()) {
      source.mirrors().forEach(mirror -> gates.measureLag(mirror.leader()));
    }
    measureLagLater();
  }

  public void stop() {
    isStopped = true;
    sources.values().forEach(SourceCluster::close);
    sources.clear();
  }
}
