package dev.tidemark.cli.verify;

import static org.assertj.core.api.Assertions.assertThat;

import dev.tidemark.cli.verify.PartitionVerdict.Status;
import dev.tidemark.cli.verify.ReplicaComparison.Bounds;
import dev.tidemark.log.check.BatchSource;
import dev.tidemark.log.check.RangeCheck;
import dev.tidemark.log.manifest.CompactionMark;
import dev.tidemark.log.manifest.CompactionState;
import dev.tidemark.log.manifest.PurgeMark;
import dev.tidemark.repair.scrub.CheckQuery;
import java.io.IOException;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.function.IntConsumer;
import org.apache.kafka.common.TopicPartition;
import org.junit.jupiter.api.Test;

/** Fake logs that change at chosen moments of a comparison. VerifyIT uses real ones. */
class ReplicaComparisonTest {
  private static final class Replica {
    final TreeMap<Long, Long> checksums = new TreeMap<>();
    final int offsetsPerScan;
    long start;
    long end = 100;
    boolean isDown;
    BatchSource source;

    Replica(int offsetsPerScan) {
      this.offsetsPerScan = offsetsPerScan;
      for (long offset = 0; offset < 200; offset++) {
        checksums.put(offset, offset * offset + 1);
      }
    }

    RangeCheck check(CheckQuery query) throws IOException {
      if (isDown) {
        throw new IOException("down");
      }
      long from = Math.max(start, query.startOffset());
      long to = Math.max(from, Math.min(Math.min(end, query.endOffset()), from + offsetsPerScan));
      long sum = 0;
      long compactedTo = -1;
      for (long offset = from; offset < to; offset++) {
        sum += checksums.getOrDefault(offset, 0L);
        compactedTo = checksums.containsKey(offset) ? compactedTo : offset + 1;
      }
      return new RangeCheck(
          "", start, end, to, to >= end, to - from, sum, compactedTo, null, new byte[0], source);
    }
  }

  private final Map<Integer, Replica> replicas =
      Map.of(1, new Replica(30), 2, new Replica(7), 3, new Replica(1_000));
  private IntConsumer beforeScan = number -> {};
  private int scans;

  private PartitionVerdict compare(boolean isCompacted) throws InterruptedException {
    Map<Integer, Bounds> bounds = new HashMap<>();
    replicas.forEach((id, one) -> bounds.put(id, new Bounds(one.start, one.end)));
    return new ReplicaComparison(
            (id, query) -> {
              beforeScan.accept(scans++);
              return replicas.get(id).check(query);
            },
            new TopicPartition("t", 0),
            isCompacted,
            bounds)
        .run();
  }

  @Test
  void aLaggingReplicaDoesNotKeepTheOthersFromBeingCompared() throws Exception {
    replicas.get(1).end = 20;
    replicas.get(2).start = 10;
    assertThat(compare(false).comparedOffsets()).isEqualTo(100);

    replicas.get(3).checksums.put(99L, 0L);
    assertThat(compare(false).problems())
        .singleElement()
        .satisfies(
            one -> assertThat(one.detail()).isEqualTo("checksums differ between [2] and [3]"));
  }

  @Test
  void retentionAndAppendsAtAnyMomentCauseNoDifference() throws Exception {
    for (int moment = 0; moment < 20; moment++) {
      int at = moment;
      scans = 0;
      replicas.values().forEach(one -> one.start = 0);
      replicas.values().forEach(one -> one.end = 100);
      beforeScan =
          number -> {
            replicas.values().forEach(one -> one.end++);
            if (number == at) {
              replicas.get(1 + at % 3).start = 45;
            }
          };
      PartitionVerdict verdict = compare(false);
      assertThat(verdict.status()).isEqualTo(Status.OK);
      assertThat(verdict.comparedOffsets()).isEqualTo(100);
    }
  }

  @Test
  void missingOffsetsDifferUnlessTheTopicIsCompacted() throws Exception {
    replicas.get(2).checksums.subMap(5L, 12L).clear();
    assertThat(compare(false).problems().get(0).detail()).endsWith("offsets are missing on [2]");
    PartitionVerdict compacted = compare(true);
    assertThat(compacted.status()).isEqualTo(Status.OK);
    assertThat(compacted.compactedOffsets()).isEqualTo(12);

    replicas.get(3).checksums.put(12L, 0L);
    assertThat(compare(true).status()).isEqualTo(Status.DIFFERENT);
  }

  @Test
  void missingOffsetsBelowTheMarkOfARevertedPolicyDoNotDiffer() throws Exception {
    var state = CompactionState.NONE.raisedTo(new CompactionMark(20, 0, 0, 20, 0));
    replicas.get(2).source = new BatchSource(List.of(), state, PurgeMark.NONE, 0);
    replicas.get(2).checksums.subMap(5L, 12L).clear();
    assertThat(compare(false).status()).isEqualTo(Status.OK);

    replicas.get(2).checksums.remove(50L);
    assertThat(compare(false).status()).isEqualTo(Status.DIFFERENT);
  }

  @Test
  void aBrokerThatFailsHalfwayLeavesTheResultIncomplete() throws Exception {
    beforeScan = number -> replicas.get(1).isDown = number > 5;
    PartitionVerdict verdict = compare(false);
    assertThat(verdict.status()).isEqualTo(Status.INCOMPLETE);
    assertThat(verdict.brokers()).containsExactly(2, 3);
    assertThat(verdict.comparedOffsets()).isEqualTo(100);
  }
}
