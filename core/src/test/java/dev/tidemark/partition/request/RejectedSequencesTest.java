package dev.tidemark.partition.request;

import static org.assertj.core.api.Assertions.assertThat;

import dev.tidemark.log.Batches;
import dev.tidemark.log.common.LogConfig;
import dev.tidemark.node.SimBroker;
import dev.tidemark.node.SimClient;
import dev.tidemark.protocol.TopicLink;
import dev.tidemark.replica.PartitionLeader;
import dev.tidemark.replica.isr.CommittedPartition;
import dev.tidemark.virtual.VirtualClock;
import dev.tidemark.virtual.VirtualDisk;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.util.List;
import org.apache.kafka.common.protocol.Errors;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

class RejectedSequencesTest {
  private final LocalPartitions local = new LocalPartitions();
  private final RejectedSequences refused = new RejectedSequences(local.clock);

  @Test
  void aRecentRejectionOutlastsAnElection() throws IOException {
    refused.onRejected("t", 0, Batches.of(1, 0, 0, 1, "v"), 0);
    local.clock.advanceMs(1);
    PartitionLeader leader = local.open(0, 3, List.of(1, 2));

    ByteBuffer second = Batches.of(1, 0, 1, 1, "v");
    for (int copy = 0; copy < 2; copy++) {
      assertThat(refused.checkOrder("t", 0, second, 0, leader)).isNotNull();
      refused.onRejected("t", 0, second, 0);
    }
  }

  /** Another leader may have acknowledged the retry as a duplicate, before the producer expired. */
  @Test
  void aFirstBatchThatIsOldEnoughToExpireCausesNoSequenceErrorAfterAnElection() throws IOException {
    long expiredMs = local.clock.wallMs();
    local.clock.advanceMs(LogConfig.defaults().producerIdExpirationMs());
    long nowMs = local.clock.wallMs();
    refused.onRejected("t", 0, Batches.of(1, 0, 0, expiredMs, "v"), 0);
    refused.onRejected("t", 0, Batches.of(2, 0, 0, nowMs, "v"), 0);
    local.clock.advanceMs(1);
    PartitionLeader leader = local.open(0, 3, List.of(1, 2));

    assertThat(refused.checkOrder("t", 0, Batches.of(1, 0, 1, nowMs, "v"), 0, leader).error())
        .isEqualTo(Errors.NOT_LEADER_OR_FOLLOWER);
    assertThat(refused.checkOrder("t", 0, Batches.of(2, 0, 1, nowMs, "v"), 0, leader).error())
        .isEqualTo(Errors.OUT_OF_ORDER_SEQUENCE_NUMBER);
  }

  /**
   * Another leader may have acknowledged the retry. The producer expires by the timestamp of its
   * last batch, which may be old.
   */
  @ParameterizedTest
  @ValueSource(ints = {1, 2})
  void aLaterRejectedBatchFromBeforeAnElectionCausesNoSequenceError(int replicas)
      throws IOException {
    ByteBuffer later = Batches.of(1, 0, 48, local.clock.wallMs(), "v");
    refused.onRejected("t", 0, Batches.of(1, 0, 46, local.clock.wallMs(), "v"), 0);
    local.clock.advanceMs(1);
    PartitionLeader leader = local.open(0, 3, List.of(1, 2).subList(0, replicas));

    assertThat(refused.checkOrder("t", 0, later, 0, leader).error())
        .isEqualTo(Errors.NOT_LEADER_OR_FOLLOWER);
    local.clock.advanceMs(60_000);
    assertThat(refused.checkOrder("t", 0, later, 0, leader)).isNull();
  }

  @Test
  void anOldDuplicateDoesNotBlockItsProducerAfterItHasExpired() throws Exception {
    VirtualClock clock = new VirtualClock(1_700_000_000_000L);
    SimBroker broker = SimBroker.formatted(new VirtualDisk(1), clock);
    SimClient client = new SimClient(broker, clock);
    client.create("t");
    long oldMs = clock.wallMs() - LogConfig.defaults().producerIdExpirationMs();
    for (int sequence = 0; sequence < 7; sequence++) {
      client.produce("t", 0, Batches.of(1, 0, sequence, oldMs, "v"));
    }
    assertThat(client.produce("t", 0, Batches.of(1, 0, 1, oldMs, "v")))
        .isEqualTo(Errors.DUPLICATE_SEQUENCE_NUMBER);
    assertThat(broker.leader("t").log().expireProducers()).isOne();

    assertThat(client.produce("t", 0, Batches.of(1, 0, 7, clock.wallMs(), "v")))
        .isEqualTo(Errors.NONE);
  }

  @Test
  void anOldRejectionFromBeforeTheElectionCostsOneRetry() throws IOException {
    ByteBuffer acceptedElsewhere = Batches.of(1, 0, 2, 1, "v");
    refused.onRejected("t", 0, acceptedElsewhere, 0);
    local.clock.advanceMs(60_000);
    PartitionLeader leader = local.open(0, 3, List.of(1, 2));

    ByteBuffer later = Batches.of(1, 0, 15, 1, "v");
    assertThat(refused.checkOrder("t", 0, later, 0, leader).error())
        .isEqualTo(Errors.NOT_LEADER_OR_FOLLOWER);
    refused.onRejected("t", 0, later, 0);
    local.clock.advanceMs(1_000);

    assertThat(refused.checkOrder("t", 0, Batches.of(1, 0, 16, 1, "v"), 0, leader).error())
        .isEqualTo(Errors.OUT_OF_ORDER_SEQUENCE_NUMBER);
    assertThat(refused.checkOrder("t", 0, later, 0, leader)).isNull();
  }

  @Test
  void entriesAreBoundedAndRemovedWhenTheirBatchIsAppended() {
    for (int id = 0; id < 3 * RejectedSequences.CAPACITY; id++) {
      ByteBuffer batch = Batches.of(id, 0, 0, 1, "v");
      refused.onRejected("t", 0, batch, batch.position());
    }
    assertThat(refused.size()).isEqualTo(RejectedSequences.CAPACITY);
    ByteBuffer newest = Batches.of(3 * RejectedSequences.CAPACITY - 1, 0, 0, 1, "v");
    refused.onAppended("t", 0, newest, newest.position());
    assertThat(refused.size()).isEqualTo(RejectedSequences.CAPACITY - 1);
  }

  @Test
  void invalidTopicNamesAreNotKept() {
    ByteBuffer batch = Batches.of(1, 0, 0, 1, "v");
    refused.onRejected("t".repeat(30_000), 0, batch, batch.position());
    assertThat(refused.size()).isZero();
  }

  @Test
  void malformedBatchesAndBatchesWithoutAProducerAreNotKept() {
    refused.onRejected("t", 0, null, 0);
    refused.onRejected("t", 0, ByteBuffer.allocate(10), 0);
    refused.onRejected("t", 0, ByteBuffer.allocate(100), 0);
    ByteBuffer plain = Batches.plain(1, "v");
    refused.onRejected("t", 0, plain, plain.position());
    assertThat(refused.size()).isZero();
  }

  @Test
  void aRejectionFromBeforeAPromotionCausesOnlyARetriableError() throws IOException {
    ByteBuffer acceptedElsewhere = Batches.of(1, 0, 6, 1, "v");
    refused.onRejected("t", 0, acceptedElsewhere, 0);
    local.clock.advanceMs(50_000);
    PartitionLeader leader = promotedLeader();

    ByteBuffer later = Batches.of(1, 0, 8, 1, "v");
    assertThat(refused.checkOrder("t", 0, later, 0, leader).error())
        .isEqualTo(Errors.NOT_LEADER_OR_FOLLOWER);
    local.clock.advanceMs(10_000);
    refused.onRejected("t", 0, later, 0);

    assertThat(refused.checkOrder("t", 0, later, 0, leader)).isNull();
  }

  @Test
  void aRecentRejectionOutlastsLowerOnesThatBecomeObsolete() throws IOException {
    for (int sequence = 1; sequence <= 5; sequence++) {
      refused.onRejected("t", 0, Batches.of(1, 0, sequence, 1, "v"), 0);
    }
    local.clock.advanceMs(2_000);
    PartitionLeader leader = promotedLeader();
    local.clock.advanceMs(57_900);
    ByteBuffer rejected = Batches.of(1, 0, 8, 1, "v");
    for (int sequence = 8; sequence <= 12; sequence++) {
      refused.onRejected("t", 0, Batches.of(1, 0, sequence, 1, "v"), 0);
    }

    local.clock.advanceMs(2_200);

    assertThat(refused.checkOrder("t", 0, Batches.of(1, 0, 9, 1, "v"), 0, leader)).isNotNull();
    assertThat(refused.checkOrder("t", 0, rejected, 0, leader)).isNull();
  }

  private PartitionLeader promotedLeader() throws IOException {
    var promoted = new TopicLink("link", TopicLink.State.WRITABLE, List.of(), 3);
    return local.open(
        0,
        new CommittedPartition(1, 3, 0, List.of(1, 2), List.of(1), List.of(), 2, null, promoted));
  }
}
