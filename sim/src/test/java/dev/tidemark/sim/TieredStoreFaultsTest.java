package dev.tidemark.sim;

import static org.assertj.core.api.Assertions.assertThat;

import dev.tidemark.metadata.RemoteKeys;
import dev.tidemark.protocol.AdminRequests;
import dev.tidemark.tier.BucketStatus;
import dev.tidemark.tier.RemoteObject;
import java.io.IOException;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import org.apache.kafka.common.config.ConfigResource;
import org.apache.kafka.common.message.DeleteRecordsResponseData;
import org.apache.kafka.common.protocol.ApiKeys;
import org.apache.kafka.common.protocol.Errors;
import org.apache.kafka.common.requests.ListOffsetsRequest;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** What a faulty store, or a missing controller, may and may not cost. */
class TieredStoreFaultsTest extends TieredFixture {
  @Test
  void aStoreThatIsDownDelaysOnlyReadsOfHistory() throws IOException {
    start(Map.of());
    write(cluster, 0, 60);
    long localStart = localStart(cluster);
    bucket().setPercentFailures(100);

    write(cluster, 60, 60);

    assertThat(readFrom(cluster, 60)).isEqualTo(values(60, 60));
    assertThat(localStart(cluster)).isBetween(localStart, 60L);
    assertThat(cluster.offset(1, T, ListOffsetsRequest.EARLIEST_TIMESTAMP)).isEqualTo(0L);
    assertThat(fetch(cluster, 0).error()).isEqualTo(Errors.KAFKA_STORAGE_ERROR);
    assertThat(tiers().bucketStatus().state()).isEqualTo(BucketStatus.State.UNAVAILABLE);
    assertThat(status().overdueMs()).isGreaterThan(SETTLE_MS / 2);
    assertThat(status().lagBytes()).isGreaterThan(4_000);

    bucket().setPercentFailures(0);
    cluster.runForMs(SETTLE_MS);
    assertThat(readFrom(cluster, 0)).isEqualTo(values(0, 120));
    assertThat(tiers().bucketStatus().state()).isEqualTo(BucketStatus.State.OK);
    assertThat(localStart(cluster)).isGreaterThan(100);
  }

  @Test
  void aFullStoreIsReportedAlthoughReadsSucceed() throws IOException {
    start(Map.of());
    write(cluster, 0, 60);
    bucket().setFull(true);
    write(cluster, 60, 60);

    assertThat(readFrom(cluster, 0)).isEqualTo(values(0, 120));
    assertThat(tiers().bucketStatus().detail()).contains("the store is full");
  }

  @Test
  void aDownloadOutlivesTheFetchThatStartedIt() throws IOException {
    start(Map.of());
    write(cluster, 0, 60);
    cluster.broker(1).machine().delayRemoteTasks(() -> 2_000);
    long before = bucket().downloadedBytes();

    assertThat(fetch(cluster, 0).values()).isEmpty();
    assertThat(readFrom(cluster, 0)).isEqualTo(values(0, 60));
    assertThat(bucket().downloadedBytes() - before).isLessThan(storedBytes() + 20_000);
  }

  private long storedBytes() {
    return objectKeys().stream().mapToLong(key -> bucket().objects().get(key).length).sum();
  }

  @Test
  void aMissingObjectIsNamedAndHidesNoOther() throws IOException {
    start(Map.of());
    write(cluster, 0, 120);
    String key = objectKeys().get(2);
    RemoteObject lost = objectOf(key);
    byte[] content = bucket().objects().remove(key);

    assertThat(fetch(cluster, lost.startOffset()).error()).isEqualTo(Errors.KAFKA_STORAGE_ERROR);
    assertThat(status().problem())
        .contains("offsets %d to %d".formatted(lost.startOffset(), lost.endOffset() - 1));
    assertThat(fetch(cluster, 0).values()).startsWith("v0");
    assertThat(readFrom(cluster, lost.endOffset())).endsWith("v119");

    bucket().objects().put(key, content);
    cluster.runForMs(30_000);
    assertThat(readFrom(cluster, 0)).isEqualTo(values(0, 120));
    assertThat(status().problem()).isNull();
  }

  @Test
  void aMissingObjectIsFoundWithoutAReader() throws IOException {
    start(Map.of());
    write(cluster, 0, 120);
    bucket().objects().remove(objectKeys().get(0));

    cluster.runForMs(30_000);

    assertThat(status().problem()).contains("offsets 0 to");
    assertThat(cluster.offset(1, T, ListOffsetsRequest.EARLIEST_TIMESTAMP)).isEqualTo(0L);
  }

  /** The leader epoch at 12 is outside the batch's own CRC; -10 is in the footer. */
  @ParameterizedTest
  @ValueSource(ints = {7, 12, 64, -10})
  void aDamagedObjectIsNamedUntilItsRecordsAreDeleted(int position) throws IOException {
    start(Map.of());
    write(cluster, 0, 120);
    String key = objectKeys().get(0);
    byte[] content = bucket().objects().get(key);
    content[Math.floorMod(position, content.length)] ^= 1;

    assertThat(fetch(cluster, 0).error()).isEqualTo(Errors.KAFKA_STORAGE_ERROR);
    assertThat(status().problem()).contains(key, "is damaged");
    assertThat(tiers().bucketStatus().state()).isEqualTo(BucketStatus.State.OK);

    assertThat(deleteBelow(cluster, objectOf(key).endOffset())).isEqualTo(Errors.NONE);
    assertThat(status().problem()).isNull();
    assertThat(fetch(cluster, 0).error()).isEqualTo(Errors.OFFSET_OUT_OF_RANGE);
  }

  @Test
  void aBucketWithoutTheOwnerObjectGetsNoUpload() throws IOException {
    start(Map.of());
    write(cluster, 0, 60);
    bucket().objects().clear(); // as if the broker had been given another bucket
    cluster.runForMs(1_000);

    write(cluster, 60, 60);

    assertThat(bucket().objects()).isEmpty();
    assertThat(localStart(cluster)).isLessThanOrEqualTo(60);
    assertThat(tiers().bucketStatus().state()).isEqualTo(BucketStatus.State.UNCLAIMED);
  }

  private void useWrongBucket(long forMs, Runnable meanwhile) {
    Map<String, byte[]> right = new TreeMap<>(bucket().objects());
    bucket().objects().clear();
    cluster.runForMs(1_000);
    meanwhile.run();
    cluster.runForMs(forMs);
    bucket().objects().putAll(right);
    cluster.runForMs(30_000);
  }

  @Test
  void theListingOfAWrongBucketExpiresNothing() throws IOException {
    start(Map.of(), "retention.ms", "100000");
    writeNow(0, 40);
    cluster.runForMs(90_000);
    writeNow(40, 200);
    cluster.runForMs(3_000);

    useWrongBucket(10_000, () -> {});

    assertThat(markIn(cluster).startOffset()).isBetween(1L, 40L);
    assertThat(readFrom(cluster, 40)).isEqualTo(values(40, 200));
  }

  @Test
  void theListingOfAWrongBucketLeavesSizesAndTimestampsAlone() throws IOException {
    start(Map.of(), "retention.ms", "604800000");
    long firstMs = wallMs();
    writeNow(0, 120);
    cluster.runForMs(3_000);
    long bytes = status().remoteBytes();

    useWrongBucket(2_000, () -> deleteBelow(cluster, 1));

    assertThat(cluster.offset(1, T, firstMs)).isEqualTo(1L);
    assertThat(status().remoteBytes()).isEqualTo(bytes);
  }

  @Test
  void aWrongBucketCannotBeClaimed() throws IOException {
    start(Map.of());
    write(cluster, 0, 60);

    useWrongBucket(
        2_000,
        () -> cluster.configure(ConfigResource.Type.BROKER, "", RemoteKeys.CLAIM, "a-mistake"));

    assertThat(tiers().bucketStatus().claimFailure()).contains("may be the wrong bucket");
    assertThat(readFrom(cluster, 0)).isEqualTo(values(0, 60));
  }

  @Test
  void theClaimOfAnIncompleteCopyGivesUpNothing() throws IOException {
    start(Map.of());
    write(cluster, 0, 120);
    String last = objectKeys().get(objectKeys().size() - 1);
    byte[] copied = bucket().objects().get(last);

    useWrongBucket(
        2_000,
        () -> {
          bucket().objects().put(last, copied);
          cluster.configure(ConfigResource.Type.BROKER, "", RemoteKeys.CLAIM, "too-early");
        });

    assertThat(tiers().bucketStatus().state()).isEqualTo(BucketStatus.State.OK);
    assertThat(readFrom(cluster, 0)).isEqualTo(values(0, 120));
  }

  @Test
  void aRecentTimestampNeedsNoStore() throws IOException {
    start(Map.of(), "local.retention.bytes", "6000");
    writeNow(0, 200);
    cluster.runForMs(3_000);
    long recentMs = wallMs();
    writeNow(200, 50);
    cluster.runForMs(3_000);
    assertThat(localStart(cluster)).isBetween(1L, 190L);
    assertThat(markIn(cluster).endOffset()).isGreaterThan(200);

    bucket().setPercentFailures(100);

    assertThat(cluster.offset(1, T, recentMs)).isEqualTo(200L);
  }

  @Test
  void aSearchOutlivesItsRequest() throws IOException {
    start(Map.of());
    long firstMs = wallMs();
    writeNow(0, 100);
    cluster.runForMs(3_000);
    cluster.broker(1).machine().delayRemoteTasks(() -> 11_000);

    assertThat(cluster.offset(1, T, firstMs)).isEqualTo(Errors.KAFKA_STORAGE_ERROR);
    assertThat(new TwinTopic(cluster.cluster(), T).listOffset(firstMs).offset()).isZero();
  }

  @Test
  void aSearchDoesNotSkipAMissingObject() throws IOException {
    start(Map.of());
    writeNow(0, 150);
    cluster.runForMs(3_000);
    String key = objectKeys().get(2);
    bucket().objects().remove(key);

    assertThat(cluster.offset(1, T, objectOf(key).maxTimestampMs()))
        .isEqualTo(Errors.KAFKA_STORAGE_ERROR);
  }

  @Test
  void totalRetentionFreesTheDisksWithoutTheStore() throws IOException {
    start(Map.of());
    write(cluster, 0, 60);
    bucket().setPercentFailures(100);
    assertThat(configure("retention.bytes", "2000")).isEqualTo(Errors.NONE);

    write(cluster, 60, 120);

    assertThat(localStart(cluster)).isBetween(130L, 160L);
    assertThat(markIn(cluster).startOffset()).isEqualTo(localStart(cluster));
    bucket().setPercentFailures(0);
    cluster.runForMs(SETTLE_MS);
    assertThat(objectKeys()).allMatch(key -> objectOf(key).endOffset() > 130);
  }

  @Test
  void withoutAControllerDeleteRecordsFailsSoonAndHistoryIsStillRead() throws IOException {
    start(Map.of());
    write(cluster, 0, 60);
    cluster.broker(4).kill();
    long startMs = cluster.nowMs();
    var request = AdminRequests.deleteRecords(T, 0, 10).setTimeoutMs(30_000);

    var response =
        (DeleteRecordsResponseData)
            cluster.awaitResult(
                cluster.send(1, ApiKeys.DELETE_RECORDS, (short) 2, request, any -> any));

    assertThat(response.topics().find(T).partitions().find(0).errorCode())
        .isEqualTo(Errors.REQUEST_TIMED_OUT.code());
    assertThat(cluster.nowMs() - startMs).isLessThan(6_000);
    cluster.runForMs(20_000);
    assertThat(new TwinTopic(cluster.cluster(), T).fetch(() -> 1, 0, 1, false))
        .satisfies(data -> assertThat(TwinTopic.batchesIn(data).get(0).baseOffset()).isZero());
  }

  @Test
  void aSingleReplicaGetsBackWhatItHadUploadedBeforeAPowerLoss() throws IOException {
    cluster = new ClusterDriver(1, 1, BUCKET);
    cluster.create(T, List.of(1), tiered("internal.segment.bytes", "1000000"));
    write(cluster, 0, 100);
    long uploaded = markIn(cluster).endOffset();
    assertThat(uploaded).isGreaterThan(50);

    cluster.broker(1).powerLoss();
    cluster.disconnectAll();
    cluster.broker(1).start();
    cluster.runForMs(20_000);
    long end = LinkedClusters.awaitLeader(cluster, T).highWatermark();
    write(cluster, (int) end, 50);

    assertThat(end).isGreaterThanOrEqualTo(uploaded);
    assertThat(readFrom(cluster, 0)).isEqualTo(values(0, (int) end + 50));
  }

  @Test
  void recordsThatContradictTheHistoryBecomeALostTail() throws IOException {
    start(Map.of(), "unclean.leader.election.enable", "true", "min.insync.replicas", "1");
    write(cluster, 0, 3);
    cluster.cut(1, 2);
    cluster.cut(1, 3);
    cluster.awaitResult(cluster.produce(1, T, 1, 1_000, "never committed"));
    cluster.broker(1).kill();
    cluster.await(() -> cluster.state(T).leader > 1);
    cluster.runForMs(1_000);
    cluster.heal();
    write(cluster, 3, 60);
    long uploaded = markIn(cluster).endOffset();

    cluster.broker(2).kill();
    cluster.broker(3).kill();
    cluster.broker(1).start();
    cluster.await(() -> cluster.state(T).leader == 1);

    assertThat(readFrom(cluster, 0)).isEqualTo(values(0, (int) uploaded));
    assertThat(LinkedClusters.lostTails(cluster, 1, T))
        .anyMatch(tail -> tail.removed().lastOffset() == 3);
  }
}
