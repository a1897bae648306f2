package dev.tidemark.sim;

import static java.util.Objects.requireNonNull;

import dev.tidemark.metadata.LinkConfig;
import dev.tidemark.protocol.AdminErrors;
import dev.tidemark.protocol.AdminRequests;
import dev.tidemark.protocol.TopicLink;
import dev.tidemark.replica.PartitionLeader;
import dev.tidemark.replica.PartitionReplica;
import dev.tidemark.sim.check.ClusterChecks;
import dev.tidemark.sim.check.Invariant;
import dev.tidemark.sim.check.TransactionHistory;
import dev.tidemark.sim.check.Violations;
import dev.tidemark.sim.fault.Emphasis;
import dev.tidemark.sim.fault.FailedRequests;
import dev.tidemark.sim.fault.FaultKind;
import dev.tidemark.sim.fault.FaultMix;
import dev.tidemark.sim.fault.FaultShape;
import dev.tidemark.sim.load.DrawnConsumer;
import dev.tidemark.sim.load.LevelReader;
import dev.tidemark.sim.load.LinkedSite;
import dev.tidemark.sim.load.OffsetPasses;
import dev.tidemark.sim.load.RoleSwaps;
import dev.tidemark.virtual.SeededRandomness;
import java.io.IOException;
import java.util.EnumMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.regex.Pattern;
import java.util.stream.IntStream;
import org.apache.kafka.common.config.ConfigResource;
import org.apache.kafka.common.protocol.ApiKeys;
import org.apache.kafka.common.protocol.ApiMessage;
import org.apache.kafka.common.protocol.Errors;
import org.jspecify.annotations.Nullable;

/**
 * A second cluster that mirrors the topics of a run, with its own features, faults and checks. Its
 * mirrors are judged by the first cluster's committed logs.
 */
final class LinkSetup {
  private static final int NODES = 3;
  private static final int MAX_SHARDS = 3;
  private static final int MAX_DISTANCE_MS = 40;
  private static final int PERCENT_PROMOTED = 30;
  private static final int POLL_MS = 200;
  private static final long NS_PER_MS = 1_000_000;
  private static final List<Integer> EPOCH_MARGINS = List.of(1, 2, 5, 1_000);

  /** The topic configs that a link copies, and those that let a short run reach them. */
  private static final Pattern COPIED =
      Pattern.compile(
          "cleanup\\.policy|retention\\..*|delete\\.retention\\.ms|.*compaction\\.lag\\.ms|max\\.message\\.bytes"
              + "|message\\.timestamp\\..*|compression\\.type|internal\\.segment\\.bytes|min\\.cleanable\\.dirty\\.ratio"
              + "|tidemark\\.read\\..*");

  private final SimulatedCluster source;
  private final ClusterChecks sourceChecks;
  private final SimulatedCluster cluster;
  private final ClusterChecks checks;
  private final Violations violations;
  private final SeededRandomness randomness;
  private final Map<LinkedSite, LinkedSite> originals = new LinkedHashMap<>();
  private final Map<LinkedSite, String> topics = new LinkedHashMap<>();
  private @Nullable RoleSwaps swaps;
  private @Nullable OffsetPasses offsets;
  private @Nullable FaultMix faults;
  private @Nullable LinkedSite promoted;

  /** Formats and starts the second cluster. */
  LinkSetup(
      SimulatedCluster source,
      ClusterChecks sourceChecks,
      Violations violations,
      RunParameters parameters,
      Map<String, String> nodeConfigs)
      throws IOException {
    this.source = source;
    this.sourceChecks = sourceChecks;
    this.violations = violations;
    this.cluster = source.second();
    this.checks = sourceChecks.forMirrors();
    this.randomness = cluster.randomness("link");
    Coverage own = new Coverage();
    own.addIf(Feature.DEFAULTS, parameters.hasDefaults());
    own.addIf(Feature.SYNCS, parameters.syncs());
    Layout layout = Layout.DEFAULT.withNodes(NODES);
    NodeFeatures features = new NodeFeatures(cluster, own, layout, Emphasis.NONE);
    List<String> roles = layout.roles();
    cluster.formatted(
        roles,
        IntStream.rangeClosed(1, NODES)
            .mapToObj(id -> features.ofNode(id, roles.get(id - 1), nodeConfigs))
            .toList());
    cluster.addTopicConfigs(features::ofTopic);
    cluster.closeInsteadOfSending(new FailedRequests(cluster));
    parameters.applyTo(cluster);
    int maxDistanceMs =
        1 + randomness.nextInt(parameters.maxDistanceMs() == 0 ? 1 : MAX_DISTANCE_MS);
    for (ClusterNode node : cluster.all()) {
      SeededRandomness counts = randomness.fork(node.host());
      node.drawShards(() -> 1 + counts.nextInt(MAX_SHARDS));
      node.supervise(cluster.runbook);
      for (ClusterNode other : source.brokers()) {
        cluster.network.distance(node.host(), other.host(), randomness.nextInt(maxDistanceMs));
        cluster.network.distance(other.host(), node.host(), randomness.nextInt(maxDistanceMs));
      }
    }
    checks.observe(cluster);
    cluster.startAll();
    features.setRates();
    createLink(cluster, source);
    createLink(source, cluster);
  }

  private void createLink(SimulatedCluster in, SimulatedCluster to) {
    in.addLinkFile(LinkedSite.LINK, to);
    Map<String, String> configs = new TreeMap<>();
    configs.put(LinkConfig.key(LinkedSite.LINK, LinkConfig.CLUSTER_ID), to.clusterId());
    configs.put(
        LinkConfig.key(LinkedSite.LINK, LinkConfig.EPOCH_MARGIN),
        String.valueOf(EPOCH_MARGINS.get(randomness.nextInt(EPOCH_MARGINS.size()))));
    if (randomness.chance(25)) {
      configs.put(LinkConfig.key(LinkedSite.LINK, LinkConfig.RATE), "200000");
    }
    var request = AdminRequests.alterConfigs(ConfigResource.Type.BROKER, "", configs);
    Errors error =
        AdminErrors.first(
            in.call(1, ApiKeys.INCREMENTAL_ALTER_CONFIGS, 1, request, ApiMessage.class));
    if (error != Errors.NONE) {
      throw new IllegalStateException("The link was not created: " + error);
    }
  }

  /** Mirrors those of the topics that exist, and starts the clients. */
  void mirror(List<String> names) {
    for (String name : names) {
      if (sourceChecks.image().topics().getTopic(name) != null) {
        LinkedSite site = createMirror(name);
        topics.put(site, name);
        new DrawnConsumer(cluster, name, site.partitions());
        if (!name.equals(ClusterChecks.UNSAFE_TOPIC)) {
          new LevelReader(cluster, name, site.partitions(), checks.reads());
        }
      }
    }
    judgeStops();
    offsets = new OffsetPasses(originals, violations);
    source.requireTopic(ClusterChecks.SWAPPED_TOPIC, 1, NODES, Map.of());
    LinkedSite swapped = createMirror(ClusterChecks.SWAPPED_TOPIC);
    swaps = new RoleSwaps(requireNonNull(originals.get(swapped)), swapped, violations);
  }

  private void judgeStops() {
    topics.keySet().forEach(site -> site.judgeStops(requireNonNull(originals.get(site))));
    after(POLL_MS, this::judgeStops);
  }

  private LinkedSite createMirror(String name) {
    LinkedSite original = new LinkedSite(source, sourceChecks, name);
    Map<String, String> configs =
        new TreeMap<>(
            sourceChecks
                .image()
                .configs()
                .configMapForResource(new ConfigResource(ConfigResource.Type.TOPIC, name)));
    configs.keySet().removeIf(key -> !COPIED.matcher(key).matches());
    configs.putAll(original.mirrorConfigs());
    cluster.requireTopic(name, original.partitions(), NODES, configs);
    LinkedSite site = new LinkedSite(cluster, checks, name);
    originals.put(site, original);
    return site;
  }

  /** Starts the second cluster's faults. In some runs, the transactional mirror is promoted. */
  void startFaults(Simulation.Plan plan, String mainTopic, boolean syncs) {
    Map<FaultKind, FaultShape> shapes = new EnumMap<>(FaultKind.class);
    shapes.putAll(plan.faults());
    shapes.remove(FaultKind.NEVER_RETURNS);
    faults =
        new FaultMix(
            cluster,
            cluster.randomness("faults"),
            shapes,
            Emphasis.NONE,
            plan.without(),
            mainTopic,
            plan.layout().partitions(),
            syncs,
            checks);
    faults.start();
    topics.forEach((site, name) -> {
      if (name.equals(TransactionHistory.TOPIC) && randomness.chance(PERCENT_PROMOTED)) {
        promoted = site;
        after(randomness.nextInt(plan.seconds() * 1_000), () -> promote(site, name));
      }
    });
  }

  private void promote(LinkedSite site, String name) {
    checks.expectPromotion(name);
    if (!site.reach(TopicLink.State.WRITABLE)) {
      after(POLL_MS, () -> promote(site, name));
    }
  }

  private void after(long delayMs, Runnable work) {
    var _ = cluster.scheduler.after(delayMs * NS_PER_MS, "link", "operator", work);
  }

  void quiesce() {
    requireNonNull(faults).stop();
    requireNonNull(swaps).quiesce();
  }

  SimulatedCluster cluster() {
    return cluster;
  }

  ClusterChecks checks() {
    return checks;
  }

  /** Null before {@link #startFaults}. */
  @Nullable FaultMix faults() {
    return faults;
  }

  /** Call once the first cluster has recovered and its topics take no more writes. */
  void verify(Convergence end) throws IOException {
    RoleSwaps operator = requireNonNull(swaps);
    boolean isSettled =
        end.await(
                () -> "the second cluster's last fault: " + checks.notInSync(),
                requireNonNull(faults)::isOver)
            && end.await(
                () -> "full ISRs in the second cluster: " + checks.notInSync(),
                checks::isFullyInSync)
            && end.await(() -> "the last role swap: " + operator, operator::isSettled);
    if (!isSettled) {
      return;
    }
    operator.verify();
    for (Map.Entry<LinkedSite, String> topic : topics.entrySet()) {
      LinkedSite site = topic.getKey();
      for (int i = 0; i < site.partitions() && !checks.isForged(topic.getValue()); i++) {
        int partition = i;
        if (!end.await(
            () -> "partition %d of %s: %s".formatted(partition, site, site.status(partition)),
            () ->
                site.equals(promoted)
                    ? isPromoted(site, partition)
                    : isComplete(site, partition))) {
          return;
        }
      }
    }
    checks.checkWholeLogs(false);
    OffsetPasses copy = requireNonNull(offsets);
    int passes = copy.passes();
    boolean _ = end.await(() -> "a copy of group offsets: " + copy, () -> copy.passes() > passes);
  }

  private boolean isComplete(LinkedSite mirror, int partition) {
    LinkedSite source = requireNonNull(originals.get(mirror));
    return mirror.hasCopied(source, partition)
        || mirror.hasStoppedAtMissedMarker(source, partition);
  }

  private boolean isPromoted(LinkedSite site, int partition) {
    PartitionLeader leader = site.leader(partition);
    long endOffset = leader == null ? -1 : leader.log().logEndOffset();
    if (leader == null
        || !leader.link().isPromoted()
        || site.replicas(partition).stream()
            .anyMatch(one -> one.highWatermark() != endOffset || !one.link().isPromoted())) {
      return false;
    }
    for (PartitionReplica replica : site.replicas(partition)) {
      if (replica.lastStableOffset() < endOffset || replica.log().producers().count() > 0) {
        violations.add(
            Invariant.CLEAN_PRODUCERS,
            "%s on node %d knows %s after its promotion"
                .formatted(
                    replica.log().id(), replica.brokerId(), replica.log().producers().entries()));
      }
    }
    return true;
  }
}
