package dev.tidemark.partition.request;

import dev.tidemark.freshness.ContractRead;
import dev.tidemark.freshness.Moment;
import dev.tidemark.freshness.Position;
import dev.tidemark.freshness.Positions;
import dev.tidemark.freshness.ReadGate;
import dev.tidemark.freshness.ReadGates;
import dev.tidemark.freshness.ReadWait;
import dev.tidemark.freshness.RecordResult;
import dev.tidemark.freshness.RecordResult.Redirect;
import dev.tidemark.freshness.RecordResult.Rejected;
import dev.tidemark.freshness.RecordResult.Served;
import dev.tidemark.freshness.RecordResult.TokenRejected;
import dev.tidemark.freshness.StableRange;
import dev.tidemark.freshness.TokenVerdict;
import dev.tidemark.log.common.AbortedTxn;
import dev.tidemark.log.common.LogOffsetOutOfRangeException;
import dev.tidemark.log.common.LogRead;
import dev.tidemark.metadata.ReadConfig;
import dev.tidemark.partition.Partitions;
import dev.tidemark.replica.PartitionFollower;
import dev.tidemark.replica.PartitionLeader;
import dev.tidemark.replica.PartitionReplica;
import dev.tidemark.tier.ClientLog;
import dev.tidemark.tier.HistoryException;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.util.List;
import java.util.function.Consumer;
import org.apache.kafka.common.protocol.Errors;
import org.apache.kafka.image.TopicImage;
import org.apache.kafka.metadata.PartitionRegistration;
import org.jspecify.annotations.Nullable;

/** One {@link ContractRead}: serves it, lets it wait, redirects it to the leader or rejects it. */
final class PendingRead implements ReadWait.Attempt {
  private final Partitions partitions;
  private final ReadGates gates;
  private final ContractRead read;
  private final Consumer<RecordResult> done;
  private Runnable cancelDownloadWait = () -> {};
  private boolean tokenPending;
  private boolean awaitsRecords;

  PendingRead(
      Partitions partitions, ReadGates gates, ContractRead read, Consumer<RecordResult> done) {
    this.partitions = partitions;
    this.gates = gates;
    this.read = read;
    this.done = done;
  }

  @Override
  public boolean tryComplete(ReadWait wait) {
    RecordResult result = decide(wait);
    if (result != null) {
      cancelDownloadWait.run();
      done.accept(result);
    }
    return result != null;
  }

  private @Nullable RecordResult decide(ReadWait wait) {
    PartitionReplica replica = partitions.role(read.topic(), read.partition());
    if (replica == null || replica.isStopped()) {
      return redirectOrWait(wait, true);
    }
    try {
      ReadGate gate = gates.of(replica);
      RecordResult result = tryRead(replica, gate, wait);
      if (result != null) {
        return result;
      }
      wait.watch(gate);
      return awaitsRecords ? null : redirectOrWait(wait, wait.isRedirectDue());
    } catch (HistoryException e) {
      if (e.isPending() && !wait.isTimedOut()) {
        cancelDownloadWait.run();
        cancelDownloadWait = e.whenWorthRetrying(wait::wake);
        return null;
      }
      return new Rejected(Errors.KAFKA_STORAGE_ERROR, e.getMessage() + " Retry later.");
    } catch (IOException e) {
      replica.log().status().failureLog().warn("Read at " + read.offset(), e);
      return new Rejected(
          Errors.KAFKA_STORAGE_ERROR,
          "The log of %s cannot be read on this broker. Retry, or try another broker."
              .formatted(name()));
    }
  }

  private boolean isAtEnd(PartitionReplica replica) {
    return read.offset()
        >= (read.readCommitted() ? replica.lastStableOffset() : replica.highWatermark());
  }

  private @Nullable RecordResult tryRead(PartitionReplica replica, ReadGate gate, ReadWait wait)
      throws IOException {
    Moment arrival = wait.arrival();
    // Looked up in each attempt, because the read may have arrived before the topic's metadata.
    ReadConfig topic = gates.topics().of(read.topic());
    // Uses the stricter bound. The comparison is unsigned so that -1, which means no bound, is the
    // largest value.
    long maxStalenessMs =
        Long.compareUnsigned(read.maxStalenessMs(), topic.maxStalenessMs()) < 0
            ? read.maxStalenessMs()
            : topic.maxStalenessMs();
    boolean round = read.confirmByRound() || topic.confirmByRound();
    boolean fresh = maxStalenessMs < 0 || gate.admits(arrival, maxStalenessMs, round);
    Position token = read.token();
    TokenVerdict verdict =
        token == null
            ? TokenVerdict.VERIFIED
            : Positions.verify(token, partitions.clientLog(replica));
    if (verdict == TokenVerdict.VERIFIED && isBehindOpenTransaction(replica, token)) {
      verdict = TokenVerdict.PENDING;
    }
    tokenPending = verdict != TokenVerdict.VERIFIED;
    awaitsRecords =
        fresh && !tokenPending && !wait.hasWaited(read.recordWaitMs()) && isAtEnd(replica);
    if (!tokenPending) {
      return fresh && !awaitsRecords ? serve(replica, gate.stalenessMs(arrival, round)) : null;
    }
    if (replica instanceof PartitionFollower) {
      // Requests a read point, which delivers the leader's high watermark sooner than the next
      // Fetch response would.
      boolean _ = gate.admits(arrival, 0, false);
      return null;
    }
    // A different topic id needs a confirmation round: with stale metadata, this replica could
    // belong to the deleted topic, and the token to the recreated one.
    boolean certain =
        verdict == TokenVerdict.TOPIC_REPLACED
            ? gate.admits(arrival, 0, true)
            : verdict != TokenVerdict.PENDING
                && (partitions.mayServe() || gate.admits(arrival, 0, false));
    return certain
        ? new TokenRejected(
            verdict, Positions.at(partitions.clientLog(replica), replica.highWatermark() - 1))
        : null;
  }

  /**
   * Whether an open transaction would make a read_committed response end before the token's record.
   */
  private boolean isBehindOpenTransaction(PartitionReplica replica, @Nullable Position token) {
    return read.readCommitted() && token != null && token.offset() >= replica.lastStableOffset();
  }

  private @Nullable RecordResult serve(PartitionReplica replica, long stalenessMs)
      throws IOException {
    ClientLog log = partitions.clientLog(replica);
    long highWatermark = replica.highWatermark();
    long lastStableOffset = replica.lastStableOffset();
    long end = read.readCommitted() ? lastStableOffset : highWatermark;
    long offset =
        read.offset() == ContractRead.EARLIEST
            ? log.startOffset()
            : read.offset() == ContractRead.LATEST ? end : read.offset();
    if (offset > replica.log().logEndOffset()
        && !(replica instanceof PartitionLeader && partitions.mayServe())) {
      return null; // the leader may have it
    }
    LogRead found;
    try {
      found = log.read(offset, read.maxBytes(), true, end);
    } catch (LogOffsetOutOfRangeException e) {
      return new Rejected(
          Errors.OFFSET_OUT_OF_RANGE,
          "%s has no offset %d. Read from an offset between %d and %d."
              .formatted(name(), offset, log.startOffset(), highWatermark));
    }
    ByteBuffer batches = log.verifiedBatches(found);
    replica.countFetch(true, batches.remaining());
    Position last =
        found.isEmpty() ? Positions.at(log, end - 1) : Positions.lastOf(replica.log(), batches);
    // Not found.nextOffset(), which may come from a batch that was not verified.
    long nextOffset = found.isEmpty() || last == null ? Math.max(offset, end) : last.offset() + 1;
    List<AbortedTxn> aborted =
        read.readCommitted() && !found.isEmpty()
            ? log.abortedTransactions(offset, nextOffset)
            : List.of();
    return new Served(
        batches,
        offset,
        nextOffset,
        replica.leaderEpoch(),
        log.startOffset(),
        highWatermark,
        new StableRange(lastStableOffset, aborted),
        later(read.token(), last),
        stalenessMs);
  }

  private static @Nullable Position later(@Nullable Position token, @Nullable Position last) {
    return token == null || (last != null && last.offset() > token.offset()) ? last : token;
  }

  private @Nullable RecordResult redirectOrWait(ReadWait wait, boolean mayRedirect) {
    TopicImage topic = gates.image().topics().getTopic(read.topic());
    PartitionRegistration state = topic == null ? null : topic.partitions().get(read.partition());
    if (state == null) { // the partition's metadata may not have arrived yet
      return wait.isRedirectDue()
          ? Rejected.unknownPartition(read.topic(), read.partition())
          : null;
    }
    if (mayRedirect && state.hasLeader() && state.leader != gates.config().nodeId()) {
      return new Redirect(state.leader);
    }
    if (!wait.isTimedOut()) {
      return null;
    }
    if (tokenPending) {
      return new TokenRejected(TokenVerdict.PENDING, null);
    }
    return state.hasLeader()
        ? new Rejected(
            Errors.OFFSET_NOT_AVAILABLE,
            "This broker could not prove within %d ms that it has all committed records of %s. Retry, or try another broker."
                .formatted(read.timeoutMs(), name()))
        : new Rejected(
            Errors.LEADER_NOT_AVAILABLE, name() + " has no leader. Retry after the election.");
  }

  private String name() {
    return read.topic() + "-" + read.partition();
  }
}
