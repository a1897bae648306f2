package dev.tidemark.sim;

import static org.assertj.core.api.Assertions.assertThat;

import dev.tidemark.metadata.RegisteredShards;
import dev.tidemark.shard.ShardPlacement;
import dev.tidemark.virtual.SimShard;
import java.util.ArrayList;
import java.util.List;
import org.apache.kafka.common.protocol.Errors;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

class DataShardsTest {
  /** On a broker with two or more shards, these topics' partitions are on different shards. */
  private static final List<String> TOPICS = List.of("a", "b", "c", "d");

  private ClusterDriver cluster;

  @BeforeEach
  void start() throws Exception {
    cluster = new ClusterDriver(1, 3);
  }

  @Test
  void theNumberOfShardsChangesInARollingRestart() {
    TOPICS.forEach(topic -> cluster.create(topic, List.of(1, 2, 3)));
    List<String> written = new ArrayList<>();
    for (int[] counts : new int[][] {{2, 3, 4}, {4, 1, 4}, {1, 1, 1}}) {
      for (int id = 1; id <= 3; id++) {
        restart(id, counts[id - 1]);
        assertThat(registeredShards(id)).isEqualTo(counts[id - 1]);
        String value = "record " + written.size();
        written.add(value);
        for (String topic : TOPICS) {
          cluster.await(() -> cluster.isr(topic).size() == 3);
          assertThat(cluster.produceAll(leaderOf(topic), topic, value)).isEqualTo(Errors.NONE);
        }
      }
    }
    for (String topic : TOPICS) {
      assertThat(cluster.read(leaderOf(topic), topic)).isEqualTo(written);
    }
  }

  @Test
  void aSnapshotJoinsTheShards() {
    restart(1, 3);
    TOPICS.forEach(topic -> cluster.create(topic, List.of(1, 2)));
    TOPICS.forEach(topic -> cluster.produceAll(1, topic, "x"));
    var snapshot = cluster.snapshot(1);
    assertThat(snapshot.replicas()).extracting(one -> one.topic()).isEqualTo(TOPICS);
    assertThat(snapshot.summary().commitLatency().count()).isEqualTo(TOPICS.size());
    assertThat(snapshot.summary().followers()).hasSize(1);
  }

  @Test
  void aHandoverWaitsForTheShardThatLeads() {
    restart(1, 2);
    cluster.create("a", List.of(1, 2));
    SimShard owner = shardOf(1, "a");
    assertThat(owner.name()).isNotEqualTo("shard-0");
    owner.stall(true);
    cluster.reassign("a", List.of(2));
    cluster.await(() -> cluster.leads(2, "a"));
    assertThat(cluster.leads(1, "a")).as("the stalled shard still has its role").isTrue();
    assertThat(cluster.broker(1).insight().mayServe()).isFalse();
  }

  @Test
  void aBrokerWithOneHungShardLosesItsPartitionsAndRecovers() {
    restart(1, 2);
    cluster.create("a", List.of(1, 2, 3));
    shardOf(1, "a").stall(true);
    cluster.await(() -> cluster.leads(2, "a"));
    assertThat(cluster.produceAll(2, "a", "x")).isEqualTo(Errors.NONE);
    shardOf(1, "a").stall(false);
    cluster.await(() -> cluster.isr("a").contains(1));
    assertThat(cluster.endOffset(1, "a")).isEqualTo(1);
  }

  @Test
  void aLiveFetcherDoesNotHideAStalledOneOfTheSameBroker() {
    restart(2, 2);
    cluster.create("a", List.of(1, 2));
    cluster.create("b", List.of(1, 2));
    cluster.runForMs(1_000);
    shardOf(2, "a").stall(true);
    cluster.runForMs(1_500);
    long sinceMs = cluster.leader(1, "b").lastFetchMs(2) - cluster.leader(1, "a").lastFetchMs(2);
    assertThat(sinceMs).isGreaterThan(500);
  }

  @Test
  void severalShardsNeedTheFeatureLevelThatAllFollowersUnderstand() {
    assertThat(cluster.setFeature("tidemark.version", 1)).isEqualTo(Errors.NONE);
    restart(1, 4);
    assertThat(registeredShards(1)).isEqualTo(1);
    cluster.create("a", List.of(1, 2));
    assertThat(cluster.produceAll(1, "a", "x")).isEqualTo(Errors.NONE);

    assertThat(cluster.setFeature("tidemark.version", 2)).isEqualTo(Errors.NONE);
    restart(1, 4);
    assertThat(registeredShards(1)).isEqualTo(4);
    assertThat(cluster.setFeature("tidemark.version", 1)).isNotEqualTo(Errors.NONE);
  }

  private void restart(int id, int shards) {
    ClusterNode node = cluster.broker(id);
    cluster.awaitMetadata(id);
    node.stop();
    cluster.await(node::isStopped);
    node.drawShards(() -> shards);
    node.start();
    cluster.await(() -> cluster.isUnfenced(id));
  }

  private int leaderOf(String topic) {
    cluster.await(
        () ->
            cluster.state(topic).hasLeader() && cluster.leads(cluster.state(topic).leader, topic));
    return cluster.state(topic).leader;
  }

  private int registeredShards(int id) {
    return RegisteredShards.of(cluster.broker(id).insight().applied().cluster().broker(id)).count();
  }

  private SimShard shardOf(int id, String topic) {
    List<SimShard> shards = cluster.broker(id).dataShards();
    return shards.get(new ShardPlacement(shards.size()).ownerOf(topic, 0));
  }
}
