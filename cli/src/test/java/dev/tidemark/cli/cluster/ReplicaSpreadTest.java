package dev.tidemark.cli.cluster;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.ArrayList;
import java.util.Collections;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import org.apache.kafka.common.TopicPartition;
import org.junit.jupiter.api.Test;

class ReplicaSpreadTest {
  private final Map<TopicPartition, List<Integer>> topic = new TreeMap<>(ClusterState.ORDER);

  private void add(Integer... replicas) {
    topic.put(new TopicPartition("t", topic.size()), List.of(replicas));
  }

  private List<Integer> load(Map<TopicPartition, List<Integer>> changes, int brokers) {
    Map<TopicPartition, List<Integer>> all = new TreeMap<>(ClusterState.ORDER);
    all.putAll(topic);
    all.putAll(changes);
    List<Integer> load = new ArrayList<>();
    for (int id = 1; id <= brokers; id++) {
      int broker = id;
      load.add((int) all.values().stream().filter(ids -> ids.contains(broker)).count());
    }
    all.values().forEach(ids -> assertThat(ids).doesNotHaveDuplicates());
    return load;
  }

  @Test
  void aReplacementTakesTheSamePositionInTheReplicaList() {
    add(1, 2);
    add(2, 1);
    ReplicaSpread spread = new ReplicaSpread(topic, List.of(1, 3), topic);
    assertThat(spread.vacate(id -> id == 2)).isTrue();
    assertThat(spread.changes().values()).containsExactly(List.of(1, 3), List.of(3, 1));
  }

  @Test
  void theLeastLoadedBrokerGetsTheMovedReplicas() {
    add(1, 2);
    add(1, 3);
    add(2, 4);
    ReplicaSpread spread = new ReplicaSpread(topic, List.of(2, 3, 4), topic);
    assertThat(spread.vacate(id -> id == 1)).isTrue();
    assertThat(load(spread.changes(), 4)).containsExactly(0, 2, 2, 2);
  }

  @Test
  void nothingMovesIfTooFewBrokersRemain() {
    add(1, 2);
    ReplicaSpread spread = new ReplicaSpread(topic, List.of(1), topic);
    assertThat(spread.vacate(id -> id == 2)).isFalse();
  }

  @Test
  void aNewBrokerGetsItsShareWithNoExtraMoves() {
    for (int i = 0; i < 4; i++) {
      add(1, 2, 3);
    }
    ReplicaSpread spread = new ReplicaSpread(topic, List.of(1, 2, 3, 4), topic);
    assertThat(spread.vacate(id -> false)).isTrue();
    spread.balance();
    assertThat(load(spread.changes(), 4)).containsExactly(3, 3, 3, 3);
    assertThat(spread.changes()).hasSize(3);
  }

  @Test
  void aBalancedAssignmentIsUnchanged() {
    add(1, 2);
    add(3, 1);
    add(2, 3);
    ReplicaSpread spread = new ReplicaSpread(topic, List.of(1, 2, 3), topic);
    spread.balance();
    assertThat(spread.changes()).isEmpty();
  }

  private List<Long> preferredLeaderships(ReplicaSpread spread, List<Integer> brokers) {
    Map<TopicPartition, List<Integer>> all = new HashMap<>(topic);
    all.putAll(spread.changes());
    return brokers.stream()
        .map(id -> all.values().stream().filter(ids -> ids.get(0).equals(id)).count())
        .toList();
  }

  @Test
  void preferredLeadersAreSpreadToo() {
    List<Integer> brokers = List.of(1, 2, 3, 4);
    for (int i = 0; i < 30; i++) {
      add(1 + i % 3, 1 + (i + 1) % 3, 1 + (i + 2) % 3);
      ReplicaSpread spread = new ReplicaSpread(topic, brokers, topic);
      spread.balance();

      List<Long> led = preferredLeaderships(spread, brokers);
      assertThat(Collections.max(led) - Collections.min(led)).as("%s", led).isLessThanOrEqualTo(1);
    }
  }

  @Test
  void aTopicOfOneBrokerGrowsToThree() {
    List<Integer> brokers = List.of(1, 2, 3);
    for (int i = 0; i < 50; i++) {
      add(1);
    }
    ReplicaSpread spread = new ReplicaSpread(topic, brokers, topic);
    spread.raiseTo(3);
    spread.balance();

    assertThat(load(spread.changes(), 3)).containsExactly(50, 50, 50);
    assertThat(preferredLeaderships(spread, brokers)).containsExactlyInAnyOrder(16L, 17L, 17L);
  }
}
