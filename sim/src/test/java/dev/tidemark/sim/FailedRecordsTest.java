package dev.tidemark.sim;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.apache.kafka.clients.consumer.AcknowledgeType.ACCEPT;
import static org.apache.kafka.clients.consumer.AcknowledgeType.REJECT;
import static org.apache.kafka.clients.consumer.AcknowledgeType.RELEASE;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.tuple;

import dev.tidemark.config.AuthorizerConfigs;
import dev.tidemark.config.HeapBudget;
import dev.tidemark.monitor.SnapshotField;
import dev.tidemark.monitor.SnapshotQuery;
import dev.tidemark.share.StuckRecords;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.TreeSet;
import java.util.function.BooleanSupplier;
import java.util.function.LongPredicate;
import org.apache.kafka.common.acl.AclOperation;
import org.apache.kafka.common.acl.AclPermissionType;
import org.apache.kafka.common.compress.Compression;
import org.apache.kafka.common.config.ConfigResource;
import org.apache.kafka.common.header.Header;
import org.apache.kafka.common.header.internals.RecordHeader;
import org.apache.kafka.common.message.CreateAclsRequestData;
import org.apache.kafka.common.message.DescribeLogDirsResponseData;
import org.apache.kafka.common.protocol.Errors;
import org.apache.kafka.common.record.internal.MemoryRecords;
import org.apache.kafka.common.record.internal.Record;
import org.apache.kafka.common.record.internal.SimpleRecord;
import org.apache.kafka.common.resource.PatternType;
import org.apache.kafka.common.resource.ResourceType;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/** A share group drops no record that keeps failing, and gets on with the others. */
class FailedRecordsTest extends ShareGroupFixture {
  private static final String ENABLE = "errors.deadletterqueue.group.enable";

  private final TreeSet<Long> accepted = new TreeSet<>();
  private final List<Long> releaseTimesMs = new ArrayList<>();

  /** Releases the records that fail and accepts the others, for at most three virtual minutes. */
  private void work(ShareClient member, int broker, LongPredicate fails, BooleanSupplier isDone) {
    long endMs = cluster.nowMs() + 180_000;
    while (!isDone.getAsBoolean()) {
      assertThat(cluster.nowMs()).as("%d are accepted", accepted.size()).isLessThan(endMs);
      member.fetch(broker);
      for (var range :
          member.partitions().stream().flatMap(one -> one.acquiredRecords().stream()).toList()) {
        long first = range.firstOffset();
        for (long last = first; last <= range.lastOffset(); last++) {
          if (last == range.lastOffset() || fails.test(last + 1) != fails.test(first)) {
            acknowledge(member, broker, first, last, fails.test(first));
            first = last + 1;
          }
        }
      }
    }
  }

  private void acknowledge(ShareClient member, int broker, long first, long last, boolean fails) {
    assertThat(member.acknowledge(broker, first, last, fails ? RELEASE : ACCEPT))
        .isEqualTo(Errors.NONE);
    if (fails) {
      releaseTimesMs.add(cluster.nowMs());
    }
    for (long offset = first; !fails && offset <= last; offset++) {
      assertThat(accepted.add(offset)).as("the first accept of %d", offset).isTrue();
    }
  }

  private void failTimes(ShareClient member, int times) {
    work(member, 1, offset -> offset == 0, () -> releaseTimesMs.size() >= times);
  }

  private void produceBatches(int broker, int batches) {
    for (int i = 0; i < batches; i++) {
      produce(broker, 100);
    }
  }

  private List<StuckRecords> stuck(int broker) throws IOException {
    var response =
        new ShareClient(cluster, "doctor-" + cluster.nowMs(), "t")
            .call(
                broker,
                SnapshotField.request(SnapshotQuery.TROUBLED),
                DescribeLogDirsResponseData.class);
    return SnapshotField.snapshotIn(response).stuck();
  }

  @Test
  void aNewGroupStartsAtTheEarliestRecord() throws IOException {
    start(1, Map.of());
    produce(3);

    assertThat(member("a").fetch(1)).containsExactly("0-2#1");
  }

  @Test
  void aBrokerConfigStartsNewGroupsAtTheEnd() throws IOException {
    start(1, Map.of("tidemark.share.auto.offset.reset", "latest"));
    produce(3);

    assertThat(member("a").fetch(1)).isEmpty();
  }

  @ParameterizedTest
  @CsvSource({
    "tidemark.share.auto.offset.reset,latest",
    "tidemark.group.read.added.partitions,false",
    "tidemark.http.read.isolation,read_uncommitted"
  })
  void aDefaultThatNeedsARestartCannotBeSetDynamically(String key, String value)
      throws IOException {
    start(1, Map.of());

    assertThat(cluster.configure(ConfigResource.Type.BROKER, "", key, value))
        .isEqualTo(Errors.INVALID_REQUEST);
  }

  @Test
  void pastItsLimitARecordIsDeliveredAfterPausesThatDoubleUpToAMinute() throws IOException {
    start(1, Map.of());
    produce(1);
    ShareClient a = member("a");

    failTimes(a, 11);
    failTimes(a, 13);

    List<Long> pausesSeconds = new ArrayList<>();
    for (int i = 1; i < releaseTimesMs.size(); i++) {
      pausesSeconds.add(Math.round((releaseTimesMs.get(i) - releaseTimesMs.get(i - 1)) / 1e3));
    }
    assertThat(pausesSeconds).containsExactly(0L, 0L, 0L, 0L, 1L, 2L, 4L, 8L, 16L, 32L, 60L, 60L);
    assertThat(stuck(1)).containsExactly(new StuckRecords("g", "t", 0, 0, 1, 13, false, "", null));
  }

  @Test
  void recordsThatAlwaysFailStopNoOthersAndOutliveAFailover() throws IOException {
    start(3, Map.of());
    LongPredicate fails = offset -> offset == 7 || offset == 2_500;
    produceBatches(1, 70);
    ShareClient a = member("a");
    work(a, 1, fails, () -> accepted.size() == 6_998);
    assertThat(a.progress(1)).containsExactly(7L, 2L);

    cluster.broker(1).kill();
    cluster.await(() -> cluster.leads(2, "t"));
    produceBatches(2, 50);
    work(a, 2, fails, () -> accepted.size() == 11_998);
    assertThat(stuck(2))
        .extracting(StuckRecords::offset, StuckRecords::count)
        .containsExactly(tuple(7L, 2L));

    work(a, 2, offset -> false, () -> accepted.size() == 12_000);
    assertThat(a.progress(2).get(1)).isZero();
    assertThat(stuck(2)).isEmpty();
  }

  @Test
  void theRecordsBehindOneThatAlwaysFailsDoNotFillASmallHeap() throws IOException {
    start(1, Map.of());
    cluster.broker(1).limitHeap(new HeapBudget(8 << 20));
    restart();
    produceBatches(1, 100);
    ShareClient a = member("a");

    work(a, 1, offset -> offset % 1_000 == 0, () -> accepted.size() == 9_990);
  }

  @Test
  void membersThatReleaseEverythingDuringAnOutageLoseNothing() throws IOException {
    start(1, Map.of());
    configure("share.partition.max.record.locks", 100);
    produceBatches(1, 3);
    ShareClient a = member("a");
    long endMs = cluster.nowMs() + 15_000;
    work(a, 1, offset -> true, () -> cluster.nowMs() >= endMs);

    work(a, 1, offset -> false, () -> accepted.size() == 300);
  }

  @Test
  void aMemberThatStartsAgainGetsOtherRecordsBeforeTheOneThatCrashesIt() throws IOException {
    start(1, Map.of());
    produce(1);
    ShareClient a = member("a");
    for (int count = 1; count <= 5; count++) {
      assertThat(a.fetch(1)).containsExactly("0-0#" + count);
      a.crash();
    }
    produceBatches(1, 10);
    cluster.runForMs(120_000);
    assertThat(stuck(1)).hasSize(1);

    assertThat(a.join().fetch(1)).containsExactly("1-500#1");
    assertThat(a.fetch(1)).containsExactly("501-1000#1");
    assertThat(a.fetch(1)).containsExactly("0-0#6");
  }

  @Test
  void aBacklogDoesNotKeepAFailedRecordWaiting() throws IOException {
    start(1, Map.of());
    produce(1);
    ShareClient a = member("a");
    failTimes(a, 5);
    produceBatches(1, 10);
    cluster.runForMs(61_000);

    assertThat(a.fetch(1)).containsExactly("1-500#1");
    assertThat(a.fetch(1)).containsExactly("0-0#6");
  }

  @Test
  void aResetEndsTheReportOfAStuckRecord() throws IOException {
    start(1, Map.of());
    produce(1);
    ShareClient a = member("a");
    failTimes(a, 5);
    a.leave();

    assertThat(a.reset(1)).isEqualTo(Errors.NONE);
    cluster.runForMs(25_000);

    assertThat(stuck(1)).isEmpty();
  }

  @Test
  void aDeadLetterHasTheKeyTheValueAndTheHeaders() throws IOException {
    start(1, Map.of());
    cluster.create("dlq.t", List.of(1), ENABLE, "true");
    configure("errors.deadletterqueue.topic.name", "dlq.t");
    Header trace = new RecordHeader("trace", new byte[] {7});
    var job = new SimpleRecord(1L, "k".getBytes(UTF_8), "v".getBytes(UTF_8), new Header[] {trace});
    cluster.produceAll(1, "t", MemoryRecords.withRecords(Compression.NONE, job));
    ShareClient a = member("a");

    failTimes(a, 5);

    a.until(() -> a.progress(1), progress -> progress.get(1) == 0);
    ShareClient reader = new ShareClient(cluster, "b", "dlq.t").inGroup("readers").join();
    assertThat(reader.fetch(1)).containsExactly("0-0#1");
    Record letter =
        ((MemoryRecords) reader.partitions().get(0).records()).records().iterator().next();
    assertThat(letter.key()).isEqualTo(job.key());
    assertThat(letter.value()).isEqualTo(job.value());
    assertThat(letter.headers()).startsWith(trace).hasSize(7);
  }

  @ParameterizedTest
  @ValueSource(
      strings = {
        "does not exist",
        "group.enable",
        "larger than",
        "compaction",
        "would lack the record"
      })
  void aRecordStaysUntilItsQueueTakesAllOfIt(String problem) throws IOException {
    start(1, Map.of());
    configure("errors.deadletterqueue.topic.name", "dlq.t");
    switch (problem) {
      case "group.enable" -> cluster.create("dlq.t", List.of(1));
      case "larger than" ->
          cluster.create("dlq.t", List.of(1), ENABLE, "true", "max.message.bytes", "1000");
      case "compaction" ->
          cluster.create("dlq.t", List.of(1), ENABLE, "true", "cleanup.policy", "compact");
      case "would lack the record" -> configure("errors.deadletterqueue.copy.record.enable", false);
      default -> {}
    }
    String job = "x".repeat(2_000);
    cluster.produceAll(1, "t", job);
    ShareClient a = member("a");
    failTimes(a, 7);
    assertThat(stuck(1).get(0).problem()).contains(problem);

    cluster.create("dlq.new", List.of(1), ENABLE, "true");
    configure("errors.deadletterqueue.topic.name", "dlq.new");
    configure("errors.deadletterqueue.copy.record.enable", true);
    failTimes(a, 8);

    a.until(() -> a.progress(1), progress -> progress.get(1) == 0);
    assertThat(cluster.read(1, "dlq.new")).containsExactly(job);
  }

  private void allowOnly(String topic) {
    var acl =
        new CreateAclsRequestData.AclCreation()
            .setResourceType(ResourceType.TOPIC.code())
            .setResourceName(topic)
            .setResourcePatternType(PatternType.LITERAL.code())
            .setPrincipal("User:ANONYMOUS")
            .setHost("*")
            .setOperation(AclOperation.ALL.code())
            .setPermissionType(AclPermissionType.ALLOW.code());
    cluster.callController(new CreateAclsRequestData().setCreations(List.of(acl)));
    cluster.runForMs(200);
  }

  @Test
  void aQueueWithMoreReadersThanTheTopicGetsNoLetter() throws IOException {
    start(
        1,
        Map.of(
            "authorizer.class.name", AuthorizerConfigs.STANDARD_AUTHORIZER,
            "super.users", "User:ANONYMOUS",
            "allow.everyone.if.no.acl.found", "true"));
    cluster.create("dlq.t", List.of(1), ENABLE, "true");
    configure("errors.deadletterqueue.topic.name", "dlq.t");
    allowOnly("t");
    produce(1);
    ShareClient a = member("a");

    failTimes(a, 7);
    assertThat(stuck(1).get(0).problem()).contains("the ACLs let User:* read it, but not t");
    assertThat(cluster.endOffset(1, "dlq.t")).isZero();

    allowOnly("dlq.t");
    work(a, 1, offset -> true, () -> cluster.endOffset(1, "dlq.t") == 1);
  }

  @Test
  void aRejectedRecordsLetterWaitsForItsQueueThroughAFailoverAndStopsNoOthers() throws IOException {
    start(3, Map.of());
    configure("errors.deadletterqueue.topic.name", "dlq.t");
    produce(1);
    ShareClient a = member("a");
    a.fetch(1);
    assertThat(a.acknowledge(1, 0, 0, REJECT)).isEqualTo(Errors.NONE);
    produceBatches(1, 30);
    work(a, 1, offset -> false, () -> accepted.size() == 3_000);
    assertThat(stuck(1)).extracting(StuckRecords::rejected).containsExactly(true);

    cluster.broker(1).kill();
    cluster.await(() -> cluster.leads(2, "t"));
    a.fetch(2);
    cluster.broker(1).start();
    cluster.await(() -> cluster.isr("t").size() == 3);
    cluster.create("dlq.t", List.of(3, 2), ENABLE, "true");
    work(a, 2, offset -> false, () -> cluster.highWatermark(3, "dlq.t") == 1);

    assertThat(cluster.read(3, "dlq.t")).containsExactly("v0");
    assertThat(accepted).doesNotContain(0L);
  }
}
