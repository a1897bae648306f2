package dev.tidemark.server.dashboard;

import dev.tidemark.replica.losttail.LostTailEntry;
import dev.tidemark.server.http.HttpException;
import dev.tidemark.server.survey.LostTailId;
import dev.tidemark.server.survey.ReplayVerdict;
import dev.tidemark.server.survey.ResentSearch;
import io.netty.handler.codec.http.HttpResponseStatus;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.stream.Collectors;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.acl.AclOperation;
import org.apache.kafka.common.protocol.Errors;
import org.apache.kafka.common.record.TimestampType;
import org.apache.kafka.common.record.internal.DefaultRecordBatch;
import org.apache.kafka.common.record.internal.MemoryRecords;
import org.apache.kafka.common.record.internal.RecordBatch;
import org.apache.kafka.common.resource.Resource;
import org.apache.kafka.common.resource.ResourceType;

/**
 * Writes a lost tail's batches to their partition again, with this node's credentials. They stay
 * compressed, since this runs in a broker's heap. Larger tails are left to the command.
 */
record LostTailReplay(BrokerCalls.Peer leader, TopicPartition partition) {
  private static final int MAX_BYTES = 4 << 20;
  private static final int MAX_RECORDS = 10_000;
  private static final Duration MAX_DURATION = Duration.ofSeconds(45);

  static Change plan(PageRoutes.Request in) {
    TopicPartition partition = in.parameters().partition();
    in.viewer().require(AclOperation.DESCRIBE, ResourceType.CLUSTER, Resource.CLUSTER_NAME);
    in.viewer().require(AclOperation.READ, ResourceType.TOPIC, partition.topic());
    in.viewer().require(AclOperation.WRITE, ResourceType.TOPIC, partition.topic());
    Change.requireWritable(partition.topic());
    int brokerId = (int) in.parameters().number("broker", 0, Integer.MAX_VALUE);
    LostTailId id =
        new LostTailId(
            brokerId, partition.topic(), partition.partition(), in.parameters().text("name"));
    List<RecordBatch> batches = in.calls().require(brokerId, peer -> read(peer, brokerId, id));
    return in.calls()
        .require(
            in.layout().requireLeader(partition),
            peer -> new LostTailReplay(peer, partition).plan(id, batches));
  }

  private static List<RecordBatch> read(BrokerCalls.Peer peer, int brokerId, LostTailId id)
      throws IOException {
    LostTailEntry entry =
        peer.lostTails().list(peer.node(), id.topic()).entries().stream()
            .filter(one -> LostTailId.of(brokerId, one).equals(id) && one.keptBytes() > 0)
            .findFirst()
            .orElseThrow(() ->
                new HttpException(
                    HttpResponseStatus.NOT_FOUND,
                    "NOT_FOUND",
                    "The broker has no records of this lost tail."));
    if (entry.keptBytes() > MAX_BYTES || entry.endOffset() - entry.startOffset() > MAX_RECORDS) {
      throw HttpException.tooLarge(
          "The console replays up to 4 MiB and 10,000 records. Use 'tidemark lost-tail replay "
              + id
              + " --all'.");
    }
    List<RecordBatch> batches = new ArrayList<>();
    MemoryRecords.readableRecords(peer.lostTails().read(peer.node(), id))
        .batches()
        .forEach(batches::add);
    batches.removeIf(batch -> batch.isControlBatch() || records(List.of(batch)) == 0);
    return batches;
  }

  private Change plan(LostTailId id, List<RecordBatch> all) throws IOException {
    List<RecordBatch> plain = all.stream().filter(batch -> !batch.isTransactional()).toList();
    ResentSearch resent =
        new ResentSearch(plain.stream().flatMap(ResentSearch::sequencesOf).toList());
    resent.run(
        leader.caller(), leader.node(), partition, all.isEmpty() ? 0 : all.get(0).baseOffset());
    Map<ReplayVerdict, List<RecordBatch>> byVerdict =
        all.stream().collect(Collectors.groupingBy(batch -> verdict(batch, resent)));
    List<RecordBatch> missing = byVerdict.getOrDefault(ReplayVerdict.WRITE, List.of());
    List<String> effects =
        List.of(
            "Write %d records to the end of %s.".formatted(records(missing), partition),
            "Skip %d that their producer has resent, and %d of transactions."
                .formatted(
                    records(byVerdict.getOrDefault(ReplayVerdict.SKIP_RESENT, List.of())),
                    records(byVerdict.getOrDefault(ReplayVerdict.SKIP_TRANSACTIONAL, List.of()))));
    List<String> warnings =
        List.of(
            "In a compacted topic, these records replace newer values.",
            "A second replay would write them again. Finish with 'tidemark lost-tail drop "
                + id
                + "'.");
    return Change.of(effects, warnings, effects.toString(), () -> write(missing));
  }

  /** A batch is written whole, so it counts as resent only if all its records are. */
  private static ReplayVerdict verdict(RecordBatch batch, ResentSearch resent) {
    boolean isResent =
        !batch.isTransactional()
            && batch.baseSequence() >= 0
            && ResentSearch.sequencesOf(batch).allMatch(resent.found()::containsKey);
    return ReplayVerdict.of(batch.isControlBatch(), isResent, batch.isTransactional(), false);
  }

  private static int records(List<RecordBatch> batches) {
    return batches.stream().mapToInt(RecordBatch::countOrNull).sum();
  }

  private void write(List<RecordBatch> batches) {
    long endNs = System.nanoTime() + MAX_DURATION.toNanos();
    for (RecordBatch batch : batches) {
      try {
        if (System.nanoTime() - endNs > 0) {
          Change.check(Errors.REQUEST_TIMED_OUT.code(), "It took too long.");
        }
        long _ = Change.produce(leader, partition, withoutProducer(batch));
      } catch (HttpException e) {
        throw HttpException.unknownOutcome(
            Errors.UNKNOWN_SERVER_ERROR,
            "The replay stopped at the lost offset %d: %s Continue with 'tidemark lost-tail replay --offsets'."
                .formatted(batch.baseOffset(), e.getMessage()));
      }
    }
  }

  /** The old sequence numbers would be rejected, or disturb a producer that is still running. */
  private static MemoryRecords withoutProducer(RecordBatch batch) {
    ByteBuffer bytes = ByteBuffer.allocate(batch.sizeInBytes());
    batch.writeTo(bytes);
    DefaultRecordBatch.writeHeader(
        bytes.clear(),
        0,
        (int) (batch.lastOffset() - batch.baseOffset()),
        batch.sizeInBytes(),
        batch.magic(),
        batch.compressionType(),
        TimestampType.CREATE_TIME,
        ((DefaultRecordBatch) batch).baseTimestamp(),
        batch.maxTimestamp(),
        RecordBatch.NO_PRODUCER_ID,
        RecordBatch.NO_PRODUCER_EPOCH,
        RecordBatch.NO_SEQUENCE,
        false,
        false,
        false,
        RecordBatch.NO_PARTITION_LEADER_EPOCH,
        batch.countOrNull());
    return MemoryRecords.readableRecords(bytes.clear());
  }
}
