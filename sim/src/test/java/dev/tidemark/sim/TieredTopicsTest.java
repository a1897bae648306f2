package dev.tidemark.sim;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.tidemark.env.FileSlice;
import dev.tidemark.metadata.RemoteKeys;
import dev.tidemark.protocol.AdminErrors;
import dev.tidemark.protocol.AdminRequests;
import dev.tidemark.sim.load.PartitionFetch;
import dev.tidemark.sim.load.Requests;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.stream.IntStream;
import java.util.stream.LongStream;
import org.apache.kafka.common.compress.Compression;
import org.apache.kafka.common.config.ConfigResource;
import org.apache.kafka.common.internals.Topic;
import org.apache.kafka.common.message.AlterConfigsRequestData;
import org.apache.kafka.common.message.AlterConfigsResponseData;
import org.apache.kafka.common.message.FetchRequestData;
import org.apache.kafka.common.message.FetchResponseData;
import org.apache.kafka.common.message.ListOffsetsRequestData;
import org.apache.kafka.common.message.ListOffsetsResponseData;
import org.apache.kafka.common.protocol.ApiKeys;
import org.apache.kafka.common.protocol.Errors;
import org.apache.kafka.common.record.internal.MemoryRecords;
import org.apache.kafka.common.record.internal.SimpleRecord;
import org.junit.jupiter.api.Assertions;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** The configs of tiered topics, and their readers beyond plain consumers. */
class TieredTopicsTest extends TieredFixture {
  private Errors create(String topic, Map<String, String> configs) {
    return AdminErrors.first(
        cluster.callController(AdminRequests.createTopic(topic, 1, 1, configs)));
  }

  @Test
  void tieringNeedsABucketThatTheClusterMayNameAtRuntime() throws IOException {
    cluster = new ClusterDriver(1, 3, Map.of());
    cluster.create(T, ALL, tiered("remote.storage.enable", "false"));
    write(cluster, 0, 60);
    assertThat(configure("remote.storage.enable", "true")).isEqualTo(Errors.INVALID_CONFIG);
    assertThat(cluster.configure(ConfigResource.Type.BROKER, "1", RemoteKeys.URL, "s3://b"))
        .isEqualTo(Errors.INVALID_CONFIG);
    assertThat(cluster.configure(ConfigResource.Type.BROKER, "", RemoteKeys.URL, "/a/path"))
        .isEqualTo(Errors.INVALID_REQUEST);

    assertThat(cluster.configure(ConfigResource.Type.BROKER, "", RemoteKeys.URL, "s3://b"))
        .isEqualTo(Errors.NONE);
    assertThat(configure("remote.storage.enable", "true")).isEqualTo(Errors.NONE);

    cluster.await(() -> cluster.role(1, T).log().logStartOffset() > 40);
    assertThat(readFrom(cluster, 0)).isEqualTo(values(0, 60));
  }

  @Test
  void configsThatWouldLoseOrStrandRecordsAreRejected() throws IOException {
    start(Map.of());
    String enable = "remote.storage.enable";

    assertThat(
            List.of(
                create("compacted", Map.of(enable, "true", "cleanup.policy", "delete,compact")),
                create(Topic.GROUP_METADATA_TOPIC_NAME, Map.of(enable, "true")),
                create("long", Map.of(enable, "true", "local.retention.ms", "-1")),
                configure("cleanup.policy", "compact"),
                configure("retention.bytes", "0"),
                configure("remote.log.copy.disable", "true"),
                configure(enable, "false"),
                configure(enable, null)))
        .containsOnly(Errors.INVALID_CONFIG);
  }

  @Test
  void aClusterThatMayReturnToTheLastReleaseHasNoTieredTopic() throws IOException {
    start(Map.of());
    assertThat(cluster.setFeature("tidemark.version", 4)).isEqualTo(Errors.INVALID_UPDATE_VERSION);
    cluster.delete(T);
    assertThat(cluster.setFeature("tidemark.version", 4)).isEqualTo(Errors.NONE);

    assertThat(create(T, Map.of("remote.storage.enable", "true"))).isEqualTo(Errors.INVALID_CONFIG);
  }

  @Test
  void withCopyingDisabledHistoryStaysAndNewRecordsStayLocal() throws IOException {
    start(Map.of());
    write(cluster, 0, 60);
    assertThat(configure("local.retention.bytes", "-2")).isEqualTo(Errors.NONE);
    assertThat(configure("remote.log.copy.disable", "true")).isEqualTo(Errors.NONE);
    List<String> before = objectKeys();

    write(cluster, 60, 60);

    assertThat(objectKeys()).isEqualTo(before);
    assertThat(readFrom(cluster, 0)).isEqualTo(values(0, 120));
  }

  @Test
  void noLocalBytesMakeNoTinyObjects() throws IOException {
    start(
        Map.of("tidemark.remote.object.bytes", "1000000"),
        "local.retention.bytes",
        "0",
        "internal.segment.bytes",
        "1000000");

    write(cluster, 0, 100);

    assertThat(objectKeys()).isEmpty();
  }

  @Test
  void aClusterDefaultDoesNotCompactATieredTopic() throws IOException {
    start(Map.of());
    write(cluster, 0, 60);

    cluster.configure(ConfigResource.Type.BROKER, "", "log.cleanup.policy", "compact");
    cluster.runForMs(1_000);

    assertThat(LinkedClusters.write(cluster, T, "no key")).isNotEqualTo(Errors.INVALID_RECORD);
    assertThat(deleteBelow(cluster, 10)).isEqualTo(Errors.NONE);
  }

  @Test
  void noKeyExpiresInATieredTopicThatItsBrokerWouldCompact() throws IOException {
    cluster = new ClusterDriver(1, 1, BUCKET);
    cluster.configure(ConfigResource.Type.BROKER, "1", "log.cleanup.policy", "compact");
    cluster.create(T, List.of(1), "internal.segment.bytes", "1000");
    long oldMs = wallMs() - 8 * 86_400_000L;
    for (int i = 0; i < 40; i++) {
      var record = new SimpleRecord(oldMs, new byte[] {(byte) i}, new byte[3]);
      cluster.produceAll(1, T, MemoryRecords.withRecords(Compression.NONE, record));
    }

    assertThat(configure("remote.storage.enable", "true")).isEqualTo(Errors.NONE);
    cluster.runForMs(SETTLE_MS);

    assertThat(readFrom(cluster, 0)).hasSize(40);
  }

  @Test
  void aKeyThatWorksOnlyInTheFileIsRejectedOnTheCluster() throws IOException {
    start(Map.of());

    assertThat(cluster.configure(ConfigResource.Type.BROKER, "", "tidemark.remote.key.file", "/k"))
        .isEqualTo(Errors.INVALID_CONFIG);
  }

  @Test
  void aSearchOfManyPartitionsMayTakeLongWhileTheStoreResponds() throws IOException {
    cluster = new ClusterDriver(1, 1, BUCKET);
    fillPartitions(100, 2, 800);
    cluster.broker(1).machine().delayRemoteTasks(() -> 300);

    assertThat(searchAll(100)).hasSize(100).allMatch(one -> one.offset() == 0);
  }

  @Test
  void aSearchOfMoreListingsThanTheCacheHoldsSucceedsOnARetry() throws IOException {
    cluster = new ClusterDriver(1, 1, bucketWith(Map.of("tidemark.remote.cache.bytes", "1400000")));
    fillPartitions(200, 60, 1_100);
    cluster.runForMs(60_000);

    cluster.await(() -> objectKeys().size() > 11_000);
    long startMs = cluster.nowMs();
    while (!searchAll(200).stream().allMatch(one -> one.offset() == 0)) {
      assertThat(cluster.nowMs() - startMs).isLessThan(8_000);
      cluster.runForMs(100);
    }
  }

  private void fillPartitions(int partitions, int batches, int bytes) {
    cluster.create(T, partitions, List.of(1), tiered("internal.segment.bytes", "" + (bytes + 200)));
    for (int i = 0; i < batches * partitions; i++) {
      var batch = MemoryRecords.withRecords(Compression.NONE, new SimpleRecord(5, new byte[bytes]));
      cluster.awaitResult(cluster.produce(1, Requests.produce(T, i % partitions, -1, batch)));
    }
    cluster.runForMs(SETTLE_MS);
  }

  private List<ListOffsetsResponseData.ListOffsetsPartitionResponse> searchAll(int partitions) {
    var search = new ListOffsetsRequestData.ListOffsetsTopic().setName(T);
    IntStream.range(0, partitions)
        .forEach(i ->
            search
                .partitions()
                .add(new ListOffsetsRequestData.ListOffsetsPartition().setPartitionIndex(i)));
    var request = new ListOffsetsRequestData().setReplicaId(-1).setTopics(List.of(search));
    var response =
        cluster.cluster().call(1, ApiKeys.LIST_OFFSETS, 7, request, ListOffsetsResponseData.class);
    return response.topics().get(0).partitions();
  }

  @Test
  void aResponseThatIsNeverSentGivesWayToOtherReaders() throws IOException {
    start(Map.of("tidemark.remote.cache.bytes", "1"));
    write(cluster, 0, 60);
    assertThat(fetch(cluster, 0).values()).isNotEmpty();
    List<FileSlice> unsent = new ArrayList<>();
    cluster
        .broker(1)
        .onDataShard(() ->
            unsent.add(
                Assertions.assertDoesNotThrow(() ->
                    tiers().clientLog(cluster.leader(1, T)).read(0, 1_000, true, 60).slice())));
    cluster.await(() -> !unsent.isEmpty());

    assertThat(readFrom(cluster, 30)).isEqualTo(values(30, 30));
    assertThatThrownBy(() -> unsent.get(0).read(ByteBuffer.allocate(1), 0))
        .hasMessageContaining("has not read");
  }

  @Test
  void aCopyLagHoldsBackFullObjects() throws IOException {
    start(
        Map.of(),
        "local.retention.bytes",
        "-2",
        "remote.copy.lag.ms",
        "-1",
        "remote.copy.lag.bytes",
        "8000");
    write(cluster, 0, 100);
    assertThat(objectKeys()).isEmpty();

    write(cluster, 100, 100);
    assertThat(markIn(cluster).endOffset()).isBetween(70L, 130L);
  }

  @Test
  void clientsCanAskWhereTheLocalAndTheTieredRecordsAre() throws IOException {
    start(Map.of());
    write(cluster, 0, 60);
    TwinTopic client = new TwinTopic(cluster.cluster(), T);
    long end = markIn(cluster).endOffset();

    assertThat(LongStream.of(-2, -4, -5, -6).map(query -> client.listOffset(query).offset()))
        .containsExactly(0L, localStart(cluster), end - 1, end);
    assertThat(localStart(cluster)).isBetween(40L, end);
  }

  @Test
  void aFutureTimestampKeepsNothingOnTheDisks() throws IOException {
    start(
        Map.of(),
        "local.retention.bytes",
        "-2",
        "local.retention.ms",
        "20000",
        "message.timestamp.after.max.ms",
        "" + Long.MAX_VALUE,
        "segment.ms",
        "" + Long.MAX_VALUE);
    for (long timestampMs : List.of(1L, Long.MAX_VALUE / 2)) {
      var record = new SimpleRecord(timestampMs, new byte[800]);
      cluster.produceAll(1, T, MemoryRecords.withRecords(Compression.NONE, record));
    }

    cluster.runForMs(15_000);
    assertThat(localStart(cluster)).isEqualTo(1);
    cluster.runForMs(10_000);
    assertThat(localStart(cluster)).isEqualTo(2);
  }

  @ParameterizedTest
  @ValueSource(longs = {0, 360_000})
  void recordsWithOldTimestampsMakeNoTinyObjects(long stepMs) throws IOException {
    cluster = new ClusterDriver(1, 3, Map.of(RemoteKeys.URL, "s3://history"));
    cluster.create(
        T,
        ALL,
        "remote.storage.enable",
        "true",
        "local.retention.ms",
        "21600000",
        "segment.ms",
        "3600000");

    for (int i = 0; i < 120; i++) {
      var record = new SimpleRecord(wallMs() - 86_400_000 + i * stepMs, new byte[100]);
      cluster.produceAll(1, T, MemoryRecords.withRecords(Compression.NONE, record));
      cluster.runForMs(1_000);
    }
    cluster.runForMs(400_000);

    assertThat(objectKeys()).hasSize(1);
    assertThat(localStart(cluster)).isEqualTo(120);
  }

  @Test
  void marksAreNoConfigsToClientsAndSurviveASnapshot() throws IOException {
    start(Map.of("metadata.log.max.record.bytes.between.snapshots", "500"));
    write(cluster, 0, 120);
    var legacy =
        new AlterConfigsRequestData.AlterConfigsResource()
            .setResourceName("tier " + cluster.topicId(T));
    var request = new AlterConfigsRequestData();
    request.resources().add(legacy);
    var response = (AlterConfigsResponseData) cluster.callController(request);
    assertThat(response.responses().get(0).errorCode()).isEqualTo(Errors.INVALID_REQUEST.code());

    cluster.cluster().all().forEach(ClusterNode::kill);
    cluster.cluster().startAll();
    cluster.await(() -> cluster.isr(T).size() == 3);

    assertThat(readFrom(cluster, 0)).isEqualTo(values(0, 120));
  }

  @ParameterizedTest
  @ValueSource(strings = {"-1", "1"})
  void aShareGroupReadsHistoryInsteadOfSkippingIt(String cacheBytes) throws IOException {
    start(Map.of("tidemark.remote.cache.bytes", cacheBytes));
    cluster.create(Topic.GROUP_METADATA_TOPIC_NAME, ALL);
    cluster.create(Topic.SHARE_GROUP_STATE_TOPIC_NAME, ALL);
    cluster.configure(
        ConfigResource.Type.GROUP, ShareClient.GROUP, "share.auto.offset.reset", "earliest");
    write(cluster, 0, 60);
    bucket().setPercentFailures(30);
    ShareClient member =
        new ShareClient(cluster, "a", T).with(fetch -> fetch.setMaxRecords(7)).join();

    Set<Long> received = new HashSet<>();
    for (int fetches = 0; fetches < 500 && received.size() < 60; fetches++) {
      member.fetch(1);
      for (var partition : member.partitions()) {
        for (var range : partition.acquiredRecords()) {
          LongStream.rangeClosed(range.firstOffset(), range.lastOffset()).forEach(received::add);
        }
      }
      cluster.runForMs(50);
    }

    assertThat(localStart(cluster)).isGreaterThan(40);
    assertThat(received).hasSize(60);
  }

  @Test
  void readersOfManyPartitionsTakeTurnsInASmallCacheAndDownloadEachByteOnce() throws IOException {
    int partitions = 20;
    int records = 60;
    cluster = new ClusterDriver(1, 1, bucketWith(Map.of("tidemark.remote.cache.bytes", "3000")));
    cluster.create(T, partitions, List.of(1), tiered());
    for (int i = 0; i < partitions * records; i++) {
      var batch = MemoryRecords.withRecords(Compression.NONE, new SimpleRecord(1, new byte[40]));
      cluster.awaitResult(cluster.produce(1, Requests.produce(T, i % partitions, -1, batch)));
    }
    cluster.runForMs(SETTLE_MS);
    long before = bucket().downloadedBytes();

    long[] positions = new long[partitions];
    for (int fetches = 0; LongStream.of(positions).sum() < (long) partitions * records; fetches++) {
      assertThat(fetches).isLessThan(2_000);
      var response =
          (FetchResponseData)
              cluster.awaitResult(
                  cluster.send(1, ApiKeys.FETCH, (short) 12, fetchOf(positions), any -> any));
      for (var part : response.responses().get(0).partitions()) {
        assertThat(part.errorCode()).isZero();
        positions[part.partitionIndex()] += TwinTopic.batchesIn(part).size();
      }
      if (LongStream.of(positions).max().orElseThrow() == records) {
        assertThat(LongStream.of(positions).min().orElseThrow()).isPositive();
      }
    }

    long stored = objectKeys().stream().mapToLong(key -> bucket().objects().get(key).length).sum();
    assertThat(bucket().downloadedBytes() - before).isLessThan(stored * 6 / 5);
  }

  @Test
  void aReaderOfFewRecordsDownloadsLittleMoreThanThose() throws IOException {
    start(Map.of("tidemark.remote.object.bytes", "64000"), "internal.segment.bytes", "32000");
    write(cluster, 0, 1_000);
    long before = bucket().downloadedBytes();

    new TwinTopic(cluster.cluster(), T).fetch(() -> 1, 0, 200, false);

    assertThat(bucket().downloadedBytes() - before).isLessThan(4_000);
  }

  @Test
  void aSlowReaderCannotKeepTheCache() throws IOException {
    start(
        Map.of("tidemark.remote.cache.bytes", "2200", "tidemark.remote.object.bytes", "64000"),
        "internal.segment.bytes",
        "32000");
    write(cluster, 0, 1_000);
    TwinTopic client = new TwinTopic(cluster.cluster(), T);
    client.fetch(() -> 1, 0, 1, false);

    var other = cluster.fetch(1, T, 300, 4_000, "");
    for (int offset = 1; offset < 10; offset++) {
      var nibble = client.fetchRequest(offset, 1, false);
      var _ =
          cluster
              .cluster()
              .send(1, ClusterNode.PORT, ApiKeys.FETCH, PartitionFetch.VERSION, nibble);
      cluster.runForMs(500);
    }

    assertThat(((ClusterDriver.Fetched) cluster.awaitResult(other)).values()).startsWith("v300");
  }

  private static FetchRequestData fetchOf(long[] positions) {
    FetchRequestData request = PartitionFetch.request(T, 0, 0);
    request
        .topics()
        .get(0)
        .setPartitions(
            IntStream.range(0, positions.length)
                .mapToObj(i ->
                    PartitionFetch.request(T, i, positions[i]).topics().get(0).partitions().get(0))
                .toList());
    return request;
  }
}
