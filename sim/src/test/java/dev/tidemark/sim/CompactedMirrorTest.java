package dev.tidemark.sim;

import static dev.tidemark.sim.LinkedClusters.ALL;
import static dev.tidemark.sim.LinkedClusters.awaitLeader;
import static dev.tidemark.sim.LinkedClusters.electSecondBrokerUncleanly;
import static dev.tidemark.sim.LinkedClusters.leaveFirstBrokerAlone;
import static dev.tidemark.sim.LinkedClusters.lostTails;
import static dev.tidemark.sim.LinkedClusters.records;
import static dev.tidemark.sim.LinkedClusters.setLink;
import static dev.tidemark.sim.LinkedClusters.setState;
import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import dev.tidemark.metadata.LinkConfig;
import java.io.IOException;
import java.util.List;
import org.apache.kafka.common.compress.Compression;
import org.apache.kafka.common.config.ConfigResource;
import org.apache.kafka.common.protocol.Errors;
import org.apache.kafka.common.record.internal.MemoryRecords;
import org.apache.kafka.common.record.internal.SimpleRecord;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Links between compacted topics. */
class CompactedMirrorTest {
  private static final String[] COMPACTED =
      ("min.insync.replicas 1 unclean.leader.election.enable true cleanup.policy compact"
              + " segment.ms 60000 delete.retention.ms 600000 min.cleanable.dirty.ratio 0.01")
          .split(" ");
  private static final String T = "t";

  private LinkedClusters both;
  private ClusterDriver source;
  private ClusterDriver mirror;
  private long timestampMs = 1_700_000_000_000L;

  @BeforeEach
  void start() throws IOException {
    both = new LinkedClusters();
    source = both.source;
    mirror = both.mirror;
    source.create(T, ALL, COMPACTED);
    both.createMirror(T, COMPACTED);
  }

  private void put(ClusterDriver cluster, String key, String value) {
    var record = new SimpleRecord(timestampMs, key.getBytes(UTF_8), value.getBytes(UTF_8));
    var batch = MemoryRecords.withRecords(Compression.NONE, record);
    assertThat(cluster.produceAll(awaitLeader(cluster, T).brokerId(), T, batch))
        .isEqualTo(Errors.NONE);
  }

  private Object putIdempotently(ClusterDriver cluster, String value) {
    var record = new SimpleRecord(timestampMs, value.getBytes(UTF_8), value.getBytes(UTF_8));
    var batch = MemoryRecords.withIdempotentRecords(Compression.NONE, 9, (short) 0, 0, record);
    return cluster.produceAll(awaitLeader(cluster, T).brokerId(), T, batch);
  }

  private void rollAndCompact(ClusterDriver cluster) {
    timestampMs += 100_000;
    put(cluster, "roll", "roll");
    cluster.runForMs(25_000);
  }

  @Test
  void aReplicaThatCopiesACompactedLogForgetsTheSourcesProducers() throws IOException {
    mirror.broker(3).kill();
    assertThat(putIdempotently(source, "there")).isEqualTo(Errors.NONE);
    both.awaitEqual(T);
    setState(mirror, T, "writable");
    put(mirror, "k", "old");
    put(mirror, "k", "new");
    rollAndCompact(mirror);
    rollAndCompact(mirror);
    mirror.broker(3).start();
    mirror.await(() -> mirror.isUnfenced(3) && mirror.isr(T).size() == 3);
    mirror.reassign(T, List.of(3));
    mirror.await(() -> mirror.leads(3, T));

    assertThat(putIdempotently(mirror, "here")).isEqualTo(Errors.NONE);

    assertThat(records(mirror, 3, T)).startsWith("0:there", "2:new").endsWith("5:here");
  }

  @Test
  void aKeyThatThePromotedTopicHasCompactedAwayLeavesTheOldSourceToo() throws IOException {
    put(source, "k", "old");
    both.awaitEqual(T);
    setState(source, T, "fenced");
    setState(mirror, T, "writable");
    put(mirror, "k", "middle");
    put(mirror, "k", "new");
    rollAndCompact(mirror);
    both.reverse(T);
    rollAndCompact(mirror);

    for (int id : ALL) {
      assertThat(records(source, id, T)).isEqualTo(records(mirror, id, T));
    }
  }

  /** The source's replica that takes over has the value which the first one had compacted away. */
  @Test
  void aMirrorStopsIfTheSourceLosesTheRecordThatCausedACopiedGap() throws IOException {
    setLink(mirror, LinkConfig.RATE, "0");
    source.runForMs(2_000);
    put(source, "first", "first");
    put(source, "k", "old");
    put(source, "other", "other");
    rollAndCompact(source);
    leaveFirstBrokerAlone(source, T);
    put(source, "k", "lost");
    rollAndCompact(source);
    assertThat(records(source, 1, T)).doesNotContain("1:old");
    setLink(mirror, LinkConfig.RATE, "1");
    mirror.await(() -> mirror.highWatermark(1, T) >= 3);
    setLink(mirror, LinkConfig.RATE, "0");
    electSecondBrokerUncleanly(source, T);
    setLink(mirror, LinkConfig.RATE, null);
    put(source, "last", "last");
    source.runForMs(30_000);

    assertThat(records(source, 2, T)).contains("1:old");
    assertThat(lostTails(mirror, 1, T)).isEmpty();
    assertThat(both.status(T).problem().message()).contains("may have compacted away");
  }

  private void compactTheSourceAfterAForcedPromotion() throws IOException {
    put(source, "k", "old");
    for (int i = 0; i < 3; i++) {
      timestampMs += 100_000;
      put(source, "large" + i, "x".repeat(6_000)); // one per segment and Fetch response
    }
    mirror.await(() -> mirror.highWatermark(1, T) == 4);
    setState(mirror, T, "writable");
    put(source, "k", "lost");
    rollAndCompact(source);
    assertThat(records(source, 1, T).contains("0:old")).isFalse();
  }

  private void assertCopiedAgain(int id) throws IOException {
    assertThat(records(source, id, T).equals(records(mirror, 1, T))).as("equal records").isTrue();
    assertThat(lostTails(source, id, T))
        .extracting(tail -> tail.removed().firstOffset() + " to " + tail.removed().lastOffset())
        .containsExactly("4 to 5");
  }

  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  void anOldSourceThatHasCompactedSinceKeepsItsTailAndCopiesAgain(boolean hasNewRecord)
      throws IOException {
    source.configure(ConfigResource.Type.TOPIC, T, "min.insync.replicas", "2");
    setLink(source, LinkConfig.RATE, "2000");
    compactTheSourceAfterAForcedPromotion();
    if (hasNewRecord) {
      put(mirror, "other", "new");
    }

    both.reverse(T);
    source.runForMs(40_000);

    for (int id : ALL) {
      assertCopiedAgain(id);
    }
    assertThat(source.isr(T)).hasSize(3);
  }

  @ParameterizedTest
  @ValueSource(ints = {0, 5, 20})
  void aCrashWhileTheOldSourceIsEmptiedLosesNoValue(int changes) throws IOException {
    source.reassign(T, List.of(1));
    source.await(() -> source.state(T).replicas.length == 1);
    compactTheSourceAfterAForcedPromotion();
    both.reverse(T);
    source.await(() -> source.endOffset(1, T) == 0);
    long before = source.faults(1).changes();
    source.await(() -> source.faults(1).changes() >= before + changes);

    source.broker(1).kill();
    source.broker(1).start();
    source.runForMs(20_000);

    assertCopiedAgain(1);
  }
}
