package dev.tidemark.sim;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.function.IntFunction;
import java.util.stream.IntStream;
import org.apache.kafka.common.compress.Compression;
import org.apache.kafka.common.config.ConfigResource;
import org.apache.kafka.common.internals.Topic;
import org.apache.kafka.common.protocol.Errors;
import org.apache.kafka.common.record.internal.MemoryRecords;
import org.apache.kafka.common.record.internal.SimpleRecord;

/** A cluster whose topic {@code t} and coordinators' topics have one partition each. */
abstract class ShareGroupFixture {
  static final String STATE = Topic.SHARE_GROUP_STATE_TOPIC_NAME;
  static final Map<String, String> KAFKAS_RULE =
      Map.of("tidemark.share.keep.failed.records", "false");

  ClusterDriver cluster;

  /** With three brokers, broker 1 leads {@code t} and the groups, and broker 2 the share state. */
  void start(int brokers, Map<String, String> brokerConfigs, String... topicConfigs)
      throws IOException {
    Map<String, String> all = new TreeMap<>(brokerConfigs);
    all.put("transaction.state.log.num.partitions", "1");
    all.put("group.share.min.record.lock.duration.ms", "1000");
    cluster = new ClusterDriver(1, brokers, all);
    List<Integer> replicas = List.of(1, 2, 3).subList(0, brokers);
    cluster.create("t", replicas, topicConfigs);
    cluster.create(Topic.GROUP_METADATA_TOPIC_NAME, replicas);
    cluster.create(STATE, brokers == 1 ? replicas : List.of(2, 3, 1));
  }

  void configure(String key, Object value) {
    assertThat(
            cluster.configure(ConfigResource.Type.GROUP, ShareClient.GROUP, key, value.toString()))
        .isEqualTo(Errors.NONE);
    cluster.runForMs(200);
  }

  ShareClient member(String id) {
    return new ShareClient(cluster, id, "t").join();
  }

  void produce(int count) {
    produce(1, count);
  }

  void produce(int broker, int count) {
    assertThat(
            cluster.produceAll(
                broker,
                "t",
                IntStream.range(0, count).mapToObj(i -> "v" + i).toArray(String[]::new)))
        .isEqualTo(Errors.NONE);
  }

  static SimpleRecord[] records(int count, IntFunction<String> key) {
    return IntStream.range(0, count)
        .mapToObj(i -> new SimpleRecord(1L, key.apply(i).getBytes(UTF_8), new byte[50]))
        .toArray(SimpleRecord[]::new);
  }

  void put(int count, IntFunction<String> key) {
    cluster.produceAll(1, "t", MemoryRecords.withRecords(Compression.NONE, records(count, key)));
  }

  void restart() {
    cluster.broker(1).kill();
    cluster.broker(1).start();
    cluster.await(() -> cluster.broker(1).isReady());
  }
}
