package dev.tidemark.sim;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import dev.tidemark.metadata.RemoteKeys;
import dev.tidemark.metadata.TierMark;
import dev.tidemark.metadata.TierMarks;
import dev.tidemark.protocol.AdminRequests;
import dev.tidemark.tier.RemoteObject;
import dev.tidemark.tier.RemoteStatus;
import dev.tidemark.tier.Tiers;
import dev.tidemark.virtual.VirtualBucket;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.apache.kafka.common.compress.Compression;
import org.apache.kafka.common.config.ConfigResource;
import org.apache.kafka.common.message.DeleteRecordsResponseData;
import org.apache.kafka.common.protocol.ApiKeys;
import org.apache.kafka.common.protocol.Errors;
import org.apache.kafka.common.record.internal.MemoryRecords;
import org.apache.kafka.common.record.internal.SimpleRecord;

/** A cluster with a bucket, and a topic {@code t} whose records leave the disks at once. */
abstract class TieredFixture {
  static final String T = "t";
  static final List<Integer> ALL = List.of(1, 2, 3);
  static final int SETTLE_MS = 5_000;
  static final Map<String, String> BUCKET =
      Map.of(
          RemoteKeys.URL,
          "s3://history",
          "remote.log.manager.task.interval.ms",
          "200",
          "log.retention.check.interval.ms",
          "1000",
          "tidemark.remote.object.bytes",
          "2048",
          "tidemark.remote.delete.delay.ms",
          "1000");

  ClusterDriver cluster;

  /** The configs of a tiered topic, followed by {@code more}, as alternating keys and values. */
  static String[] tiered(String... more) {
    Stream<String> usual =
        Stream.of(
            "remote.storage.enable", "true",
            "internal.segment.bytes", "1000",
            "local.retention.bytes", "1",
            "retention.ms", "-1");
    return Stream.concat(usual, Stream.of(more)).toArray(String[]::new);
  }

  static Map<String, String> bucketWith(Map<String, String> more) {
    Map<String, String> all = new TreeMap<>(BUCKET);
    all.putAll(more);
    return all;
  }

  void start(Map<String, String> brokerConfigs, String... topicConfigs) throws IOException {
    cluster = new ClusterDriver(1, 3, bucketWith(brokerConfigs));
    cluster.create(T, ALL, tiered(topicConfigs));
  }

  /** Writes one batch for each value from {@code from} on, and lets tiering catch up. */
  static List<String> write(ClusterDriver to, int from, int count) {
    List<String> values = values(from, count);
    values.forEach(value -> LinkedClusters.write(to, T, value));
    to.runForMs(SETTLE_MS);
    return values;
  }

  long wallMs() {
    return cluster.broker(1).machine().clock().wallMs();
  }

  /** Like {@link #write}, with current timestamps and without a wait. */
  void writeNow(int from, int count) {
    for (String value : values(from, count)) {
      var record = new SimpleRecord(wallMs(), value.getBytes(UTF_8));
      cluster.produceAll(1, T, MemoryRecords.withRecords(Compression.NONE, record));
    }
  }

  static List<String> values(int from, int count) {
    return IntStream.range(from, from + count).mapToObj(i -> "v" + i).toList();
  }

  /** Fetches until the listing, the footer and the records have had their turns. */
  static ClusterDriver.Fetched fetch(ClusterDriver from, long offset) {
    int leader = LinkedClusters.awaitLeader(from, T).brokerId();
    for (int left = 3; ; left--) {
      var part = (ClusterDriver.Fetched) from.awaitResult(from.fetch(leader, T, offset, 500, ""));
      if (left == 0 || part.error() != Errors.NONE || !part.values().isEmpty()) {
        return part;
      }
    }
  }

  static List<String> readFrom(ClusterDriver from, long offset) {
    List<String> values = new ArrayList<>();
    long end = LinkedClusters.awaitLeader(from, T).highWatermark();
    for (int fetches = 0; offset + values.size() < end; fetches++) {
      ClusterDriver.Fetched part = fetch(from, offset + values.size());
      assertThat(part.error()).isEqualTo(Errors.NONE);
      assertThat(fetches).isLessThan(1_000);
      values.addAll(part.values());
    }
    return values;
  }

  static TierMark markIn(ClusterDriver of) {
    int leader = LinkedClusters.awaitLeader(of, T).brokerId();
    return TierMarks.of(of.broker(leader).insight().applied(), of.topicId(T), 0);
  }

  static long localStart(ClusterDriver of) {
    return LinkedClusters.awaitLeader(of, T).log().logStartOffset();
  }

  VirtualBucket bucket() {
    return cluster.cluster().bucket;
  }

  List<String> objectKeys() {
    return bucket().objects().keySet().stream().filter(key -> !key.endsWith("/owner")).toList();
  }

  static RemoteObject objectOf(String key) {
    return RemoteObject.parse(key.substring(key.lastIndexOf('/') + 1));
  }

  Tiers tiers() {
    return cluster.broker(cluster.state(T).leader).insight().tiers(T, 0);
  }

  RemoteStatus status() {
    return tiers().statusOf(LinkedClusters.awaitLeader(cluster, T));
  }

  Errors configure(String key, String value) {
    return cluster.configure(ConfigResource.Type.TOPIC, T, key, value);
  }

  static Errors deleteBelow(ClusterDriver in, long offset) {
    var request = AdminRequests.deleteRecords(T, 0, offset).setTimeoutMs(30_000);
    return (Errors)
        in.awaitResult(
            in.send(
                in.state(T).leader,
                ApiKeys.DELETE_RECORDS,
                (short) 2,
                request,
                response ->
                    Errors.forCode(
                        ((DeleteRecordsResponseData) response)
                            .topics()
                            .find(T)
                            .partitions()
                            .find(0)
                            .errorCode())));
  }
}
