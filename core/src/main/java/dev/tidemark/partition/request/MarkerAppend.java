package dev.tidemark.partition.request;

import static java.util.Objects.requireNonNull;

import dev.tidemark.env.Probe;
import dev.tidemark.log.TransactionChecks;
import dev.tidemark.log.common.AppendOrigin;
import dev.tidemark.log.common.AppendRejectedException;
import dev.tidemark.log.common.AppendResult;
import dev.tidemark.log.common.SegmentRollingException;
import dev.tidemark.partition.Partitions;
import dev.tidemark.protocol.batch.TransactionMarker;
import dev.tidemark.replica.PartitionLeader;
import dev.tidemark.replica.WaitingAcknowledgement;
import dev.tidemark.shard.Failures;
import java.io.IOException;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.Consumer;
import org.apache.kafka.common.protocol.Errors;

/** Appends a transaction marker to a leader and waits for its sync and its commit. */
final class MarkerAppend {
  private MarkerAppend() {}

  /** Whether the partition is led here, in the epoch that the marker was sent for. */
  static Errors checkLeader(Partitions partitions, TransactionMarker marker) {
    String topic = marker.partition().topic();
    int index = marker.partition().partition();
    PartitionLeader leader = partitions.serving(topic, index);
    return leader == null
        ? partitions.missing(topic, index)
        : leader.checkEpoch(marker.leaderEpoch());
  }

  /** Syncs the leader's log, which must already have the marker. */
  static void sync(Partitions partitions, TransactionMarker marker, Consumer<Errors> done) {
    Errors error = checkLeader(partitions, marker);
    if (error == Errors.NONE) {
      requireNonNull(partitions.find(marker.partition())).forceSync(done::accept);
    } else {
      done.accept(error);
    }
  }

  static void run(
      Partitions partitions,
      TransactionMarker marker,
      boolean syncs,
      long nowMs,
      Consumer<Errors> done) {
    Errors error = checkLeader(partitions, marker);
    if (error != Errors.NONE) {
      done.accept(error);
      return;
    }
    PartitionLeader leader = requireNonNull(partitions.find(marker.partition()));
    if (leader.link().isMirror()) {
      // The source's markers end its transactions. An error would make the coordinator retry.
      done.accept(Errors.NONE);
      return;
    }
    AppendResult appended;
    try {
      if (marker.version2()) {
        TransactionChecks.checkVersion2Marker(
            leader.log(), marker.producerId(), marker.producerEpoch());
      }
      appended = leader.append(marker.batch(nowMs), AppendOrigin.TRANSACTION_MARKER);
    } catch (SegmentRollingException e) {
      leader.log().rolls().afterRoll(() -> runAfterRoll(partitions, marker, syncs, nowMs, done));
      return;
    } catch (AppendRejectedException e) {
      done.accept(e.error());
      return;
    } catch (IOException e) {
      done.accept(Errors.KAFKA_STORAGE_ERROR);
      return;
    }
    Probe.TXN_MARKER_APPENDED.reached();
    WaitingAcknowledgement afterSync =
        result -> {
          if (result == Errors.NONE) {
            leader.whenCommitted(appended.lastOffset() + 1, done::accept);
          } else {
            done.accept(result);
          }
        };
    if (syncs) {
      leader.forceSync(afterSync);
    } else {
      afterSync.onAcknowledged(Errors.NONE);
    }
  }

  /** No request handler is on the stack here, which would answer for an exception. */
  private static void runAfterRoll(
      Partitions partitions,
      TransactionMarker marker,
      boolean syncs,
      long nowMs,
      Consumer<Errors> done) {
    AtomicBoolean isAnswered = new AtomicBoolean();
    Consumer<Errors> once =
        error -> {
          if (!isAnswered.getAndSet(true)) {
            done.accept(error);
          }
        };
    Failures.change(
        () -> run(partitions, marker, syncs, nowMs, once),
        e -> once.accept(Errors.UNKNOWN_SERVER_ERROR));
  }
}
