package dev.tidemark.sim;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeSet;
import java.util.function.BooleanSupplier;
import java.util.stream.Stream;
import org.apache.kafka.common.protocol.Errors;
import org.apache.kafka.image.MetadataImage;

/**
 * Three brokers with the default timeouts, each leading one partition of the topic {@code t}.
 * Records which brokers get fenced. Durations are in virtual time.
 */
final class WatchedCluster {
  private static final long LIMIT_MS = 300_000;

  final SimulatedCluster cluster;
  final Set<Integer> fenced = new TreeSet<>();

  /** Three voters, on the brokers' nodes or on their own. */
  WatchedCluster(int seed, boolean votersApart) throws IOException {
    this(seed, new Layout(3, votersApart, 3, 1).roles());
  }

  WatchedCluster(int seed, List<String> roles) throws IOException {
    this(seed, roles, ClusterNode.SHIPPED_TIMEOUTS);
  }

  WatchedCluster(int seed, List<String> roles, Map<String, String> configs) throws IOException {
    cluster = new SimulatedCluster(seed, null).formatted(roles, configs).startAll();
    assertThat(cluster.create(1, "t", 3, 3)).isEqualTo(Errors.NONE);
    runForMs(2_000 + cluster.randomness("phase").nextInt(1_000));
  }

  static WatchedCluster withOneVoter(int seed) throws IOException {
    return new WatchedCluster(seed, List.of("broker", "broker", "broker", "controller"));
  }

  /** The newest committed metadata. */
  MetadataImage image() {
    return cluster.all().stream()
        .flatMap(node -> Stream.ofNullable(node.insight()))
        .map(insight -> insight.committed())
        .max(Comparator.comparingLong(MetadataImage::offset))
        .orElseThrow();
  }

  int quorumEpoch() {
    return image().provenance().lastContainedEpoch();
  }

  List<ClusterNode> voters() {
    return cluster.all().stream().filter(ClusterNode::isVoter).toList();
  }

  ClusterNode active() {
    return voters().stream().filter(ClusterNode::leadsQuorum).findFirst().orElseThrow();
  }

  void setSyncMs(List<ClusterNode> nodes, long ms) {
    for (ClusterNode node : nodes) {
      node.machine().disk().faults().syncCost(bytes -> cluster.scheduler.spend(ms * 1_000_000));
    }
  }

  void runForMs(long ms) {
    for (long passedMs = 0; passedMs < ms; passedMs += 10) {
      cluster.scheduler.runForMs(10);
      image().cluster().brokers().values().stream()
          .filter(broker -> broker.fenced())
          .forEach(broker -> fenced.add(broker.id()));
    }
  }

  long msUntil(BooleanSupplier condition) {
    long passedMs = 0;
    for (; !condition.getAsBoolean(); passedMs += 10) {
      assertThat(passedMs).as("the wait for a condition").isLessThan(LIMIT_MS);
      runForMs(10);
    }
    return passedMs;
  }

  /** How long it takes until a controller of a later epoch has committed a record. */
  long msUntilNextController() {
    int epoch = quorumEpoch();
    return msUntil(() -> quorumEpoch() > epoch);
  }

  /** How long it takes until other brokers lead all partitions. */
  long msUntilReplaced(ClusterNode lost) {
    return msUntil(() ->
        image().topics().getTopic("t").partitions().values().stream()
            .allMatch(partition -> partition.hasLeader() && partition.leader != lost.id()));
  }
}
