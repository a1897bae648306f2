package dev.tidemark.sim;

import static org.assertj.core.api.Assertions.assertThat;

import dev.tidemark.healing.HealingStatus;
import dev.tidemark.metadata.CordonedBrokers;
import dev.tidemark.metadata.DefaultReplicaMarks;
import dev.tidemark.metadata.HealingConfig;
import dev.tidemark.metadata.MoveKeys;
import java.io.IOException;
import java.util.List;
import java.util.Map;
import org.apache.kafka.common.config.ConfigResource;
import org.apache.kafka.common.protocol.Errors;
import org.apache.kafka.metadata.Replicas;
import org.junit.jupiter.api.Test;

/** Healing on five brokers. */
class HealingTest {
  private static final long MINUTE_MS = 60_000;
  private static final long DELAY_MS = MINUTE_MS;
  private static final List<String> TOPICS = List.of("a", "b", "c", "d", "e");

  private final ClusterDriver cluster;

  HealingTest() throws IOException {
    cluster = new ClusterDriver(1, 5, Map.of(HealingConfig.DELAY_MS, String.valueOf(DELAY_MS)));
  }

  private void createTopicsOn(int brokers) {
    for (int i = 0; i < TOPICS.size(); i++) {
      cluster.create(
          TOPICS.get(i), List.of(1 + i % brokers, 1 + (i + 1) % brokers, 1 + (i + 2) % brokers));
      assertThat(cluster.produceAll(1 + i % brokers, TOPICS.get(i), "kept")).isEqualTo(Errors.NONE);
    }
  }

  private void set(String broker, String key, String value) {
    assertThat(cluster.configure(ConfigResource.Type.BROKER, broker, key, value))
        .isEqualTo(Errors.NONE);
  }

  private void enable() {
    set("", HealingConfig.ENABLE, "true");
  }

  private List<List<Integer>> assignments() {
    return TOPICS.stream().map(topic -> Replicas.toList(cluster.state(topic).replicas)).toList();
  }

  private long replicasOn(int id) {
    return assignments().stream().filter(one -> one.contains(id)).count();
  }

  @Test
  void aDeadBrokersReplicasAreRebuiltAfterTheDelayEvenIfItDidTheHealing() {
    createTopicsOn(5);
    enable();
    cluster.broker(1).kill();
    cluster.runForMs(DELAY_MS - 5_000);
    assertThat(replicasOn(1)).isEqualTo(3);
    assertThat(cluster.snapshot(2).healing().reason()).contains("broker 1 is down");

    cluster.runForMs(30_000);
    assertThat(replicasOn(1)).isZero();
    for (String topic : TOPICS) {
      assertThat(cluster.isr(topic)).hasSize(3);
      assertThat(cluster.read(cluster.state(topic).leader, topic)).containsExactly("kept");
    }
    assertThat(cluster.snapshot(2).healing().actions())
        .extracting(HealingStatus.Action::reason)
        .containsExactly("broker 1 is dead");
    assertThat(cluster.snapshot(3).healing()).isNull();
  }

  @Test
  void nothingMovesUnlessItIsEnabled() {
    createTopicsOn(4);
    var before = assignments();
    cluster.broker(4).kill();
    cluster.runForMs(2 * DELAY_MS);
    assertThat(assignments()).isEqualTo(before);
  }

  @Test
  void emptyBrokersGetTheirShareOnlyAfterARollingRestart() {
    createTopicsOn(3);
    var before = assignments();
    enable();
    for (int id = 5; id >= 1; id--) {
      cluster.broker(id).stop();
      cluster.runForMs(DELAY_MS * 2 / 3);
      cluster.broker(id).start();
      cluster.runForMs(DELAY_MS * 2 / 3);
    }
    assertThat(assignments()).isEqualTo(before);

    cluster.runForMs(DELAY_MS);
    assertThat(List.of(1, 2, 3, 4, 5)).allMatch(id -> replicasOn(id) == 3);
    assertThat(cluster.snapshot(1).healing().state()).isEqualTo(HealingStatus.IDLE);
  }

  @Test
  void aWideOutageMovesNothing() {
    createTopicsOn(5);
    var before = assignments();
    enable();
    cluster.broker(4).kill();
    cluster.broker(5).kill();
    cluster.runForMs(3 * DELAY_MS);
    assertThat(assignments()).isEqualTo(before);
    assertThat(cluster.snapshot(1).healing().reason()).contains("2 of 5 brokers are down");
  }

  @Test
  void aPartitionWithoutALeaderWaitsForItsBroker() {
    createTopicsOn(5);
    cluster.create("single", List.of(5));
    enable();
    cluster.broker(5).kill();
    cluster.runForMs(2 * DELAY_MS);
    assertThat(replicasOn(5)).isZero();
    assertThat(cluster.state("single").replicas).containsExactly(5);
    assertThat(cluster.snapshot(1).healing().obstacles())
        .singleElement()
        .asString()
        .contains("no leader");
  }

  @Test
  void aFillingDiskGivesUpNoMoreThanItMust() {
    createTopicsOn(5);
    for (String topic : TOPICS) {
      for (int i = 0; i < 20; i++) {
        assertThat(cluster.produceAll(cluster.state(topic).leader, topic, "x".repeat(100_000)))
            .isEqualTo(Errors.NONE);
      }
    }
    cluster.runForMs(2 * MINUTE_MS); // until the journal has given its space back
    cluster.faults(3).capacityBytes(cluster.broker(3).machine().disk().usedBytes() * 100 / 87);
    enable();
    cluster.runForMs(5 * MINUTE_MS);
    assertThat(replicasOn(3)).isEqualTo(2);
    assertThat(cluster.snapshot(1).healing().actions())
        .extracting(HealingStatus.Action::reason)
        .containsExactly("a disk is nearly full");
  }

  @Test
  void aGrowthThatDoesNotFitIsReportedWithoutHealingUntilItIsCalledOff() {
    cluster.create("a", List.of(1));
    assertThat(cluster.produceAll(1, "a", "x".repeat(100_000))).isEqualTo(Errors.NONE);
    cluster.runForMs(2 * MINUTE_MS); // until the journal has given its space back
    for (int id = 2; id <= 5; id++) {
      cluster.faults(id).capacityBytes(cluster.broker(id).machine().disk().usedBytes() * 2);
    }
    set("", HealingConfig.MAX_DISK_PERCENT, "20");

    cluster.configure(ConfigResource.Type.TOPIC, "a", DefaultReplicaMarks.REQUESTED, "true");
    cluster.runForMs(MINUTE_MS);
    assertThat(cluster.snapshot(1).healing().obstacles())
        .singleElement()
        .asString()
        .contains("disk space");

    cluster.configure(ConfigResource.Type.TOPIC, "a", DefaultReplicaMarks.REQUESTED, "false");
    cluster.runForMs(MINUTE_MS);
    assertThat(cluster.snapshot(1).healing()).isNull();
  }

  @Test
  void internalTopicsGrowWithoutHealing() {
    cluster.create("__consumer_offsets", List.of(1));
    cluster.create("single", List.of(1));
    set("", HealingConfig.GROW_INTERNAL_TOPICS, "true");
    cluster.await(() -> cluster.isr("__consumer_offsets").size() == 3);
    assertThat(cluster.state("single").replicas).containsExactly(1);
  }

  @Test
  void aRetiredBrokerGetsNothingAndIsUnregisteredOnlyIfItIsEmpty() {
    createTopicsOn(4);
    for (String id : List.of("4", "5")) {
      set(id, CordonedBrokers.KEY, CordonedBrokers.ALL);
      set(id, MoveKeys.RETIRED, "true");
    }
    enable();
    cluster.runForMs(2 * DELAY_MS);
    assertThat(replicasOn(5)).isZero();
    cluster.broker(4).stop();
    cluster.broker(5).stop();
    cluster.runForMs(20_000);
    assertThat(cluster.broker(1).insight().committed().cluster().brokers())
        .containsOnlyKeys(1, 2, 3, 4);
  }

  @Test
  void aConfigThatWouldHaveNoEffectIsRejected() {
    assertThat(cluster.configure(ConfigResource.Type.BROKER, "1", HealingConfig.ENABLE, "true"))
        .isEqualTo(Errors.INVALID_CONFIG);
    assertThat(cluster.configure(ConfigResource.Type.BROKER, "", HealingConfig.DELAY_MS, "15"))
        .isEqualTo(Errors.INVALID_REQUEST);
  }

  @Test
  void healingLeavesInternalTopicsSmallIfTheirGrowthIsTurnedOff() {
    cluster.create("__consumer_offsets", List.of(1, 2));
    set("", HealingConfig.GROW_INTERNAL_TOPICS, "false");
    enable();
    cluster.broker(2).kill();
    cluster.runForMs(2 * DELAY_MS);
    assertThat(cluster.state("__consumer_offsets").replicas).hasSize(2).doesNotContain(2);
  }
}
