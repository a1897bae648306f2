package dev.tidemark.sim;

import static org.assertj.core.api.Assertions.assertThat;

import dev.tidemark.env.Probe;
import dev.tidemark.metadata.RegisteredShards;
import dev.tidemark.shard.ShardPlacement;
import dev.tidemark.virtual.SimShard;
import java.util.ArrayList;
import java.util.List;
import org.apache.kafka.common.compress.Compression;
import org.apache.kafka.common.config.ConfigResource;
import org.apache.kafka.common.message.MetadataResponseData;
import org.apache.kafka.common.protocol.ApiKeys;
import org.apache.kafka.common.protocol.Errors;
import org.apache.kafka.common.record.internal.MemoryRecords;
import org.apache.kafka.common.record.internal.SimpleRecord;
import org.apache.kafka.common.requests.MetadataRequest;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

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

  @Test
  void metadataNeedsShardZeroOnlyForAnUnknownTopic() {
    restart(1, 4);
    cluster.create("a", List.of(1, 2));
    cluster.awaitMetadata(1);
    SimShard first = cluster.broker(1).dataShards().get(0);
    first.stall(true);

    assertThat(cluster.awaitResult(metadata("a"))).isEqualTo(Errors.NONE);
    ClusterDriver.Exchange unknown = metadata("new");
    cluster.runForMs(100);
    assertThat(unknown.isDone()).isFalse();
    first.stall(false);
    cluster.await(unknown::isDone);
    cluster.await(() -> cluster.broker(1).insight().applied().topics().getTopic("new") != null);
  }

  private ClusterDriver.Exchange metadata(String topic) {
    return cluster.send(
        1,
        ApiKeys.METADATA,
        (short) 12,
        new MetadataRequest.Builder(List.of(topic), true).build().data(),
        response ->
            Errors.forCode(((MetadataResponseData) response).topics().find(topic).errorCode()));
  }

  @ParameterizedTest
  @CsvSource({"1,false", "4,true"})
  void shardsCompactAtTheSameTimeOnlyWithSeveralCleanerThreads(String threads, boolean overlap) {
    restart(1, 4);
    assertThat(cluster.configure(ConfigResource.Type.BROKER, "1", "log.cleaner.threads", threads))
        .isEqualTo(Errors.NONE);
    SimpleRecord record = new SimpleRecord(1, new byte[1], new byte[600]);
    for (String topic : TOPICS) {
      cluster.create(
          topic, List.of(1), "cleanup.policy", "compact", "internal.segment.bytes", "1024");
      for (int i = 0; i < 3; i++) {
        cluster.produceAll(1, topic, MemoryRecords.withRecords(Compression.NONE, record));
      }
    }
    long before = Probe.CLEANERS_OVERLAP.count();

    cluster.runForMs(30_000);

    assertThat(TOPICS)
        .allMatch(topic -> cluster.leader(1, topic).log().compaction().cleanEndOffset() > 0);
    assertThat(Probe.CLEANERS_OVERLAP.count() > before).isEqualTo(overlap);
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
    cluster.await(() ->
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
