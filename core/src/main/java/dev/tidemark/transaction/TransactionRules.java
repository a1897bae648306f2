package dev.tidemark.transaction;

import static dev.tidemark.transaction.ProducerIdentity.NONE;

import dev.tidemark.transaction.Transition.AbortFirst;
import dev.tidemark.transaction.Transition.NeedsProducerId;
import dev.tidemark.transaction.Transition.Respond;
import dev.tidemark.transaction.Transition.Rule;
import dev.tidemark.transaction.Transition.Write;
import java.util.List;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.protocol.Errors;
import org.apache.kafka.coordinator.transaction.TransactionState;
import org.jspecify.annotations.Nullable;

/**
 * The state machine of a transactional id (KIP-98, KIP-360, KIP-890), without I/O.
 *
 * <pre>
 * Empty, Complete* --InitProducerId--> Empty
 * Empty, Complete*, Ongoing --AddPartitionsToTxn--> Ongoing
 * Ongoing --EndTxn--> PrepareCommit or PrepareAbort
 * Ongoing --InitProducerId, timeout--> PrepareAbort, in a new epoch
 * Empty, Complete* --EndTxn version 5, abort--> PrepareAbort
 * Prepare* --all markers written--> Complete*
 * </pre>
 */
final class TransactionRules {
  private static final Transition FENCED = new Respond(Errors.PRODUCER_FENCED);
  private static final Transition WRONG_ID = new Respond(Errors.INVALID_PRODUCER_ID_MAPPING);
  private static final Transition WRONG_STATE = new Respond(Errors.INVALID_TXN_STATE);

  private TransactionRules() {}

  /**
   * InitProducerId. A new producer sends -1 for the id and epoch; a recovering producer sends its
   * current ones. A new producer gets no id below {@code restoredEnd}.
   */
  static Rule init(
      long id, short epoch, int timeoutMs, boolean clusterBumpsEpochs, long restoredEnd) {
    return (current, newId, nowMs) -> {
      if (current == null) {
        return newId == NONE
            ? new NeedsProducerId()
            : new Write(TransactionRecord.empty(ProducerIdentity.first(newId), timeoutMs, nowMs));
      }
      ProducerIdentity owner = current.producer();
      boolean recovers = id != NONE;
      ProducerIdentity next;
      if (recovers && (id != owner.id() || epoch != owner.epoch())) {
        boolean retry =
            epoch == owner.lastEpoch() && (id == owner.id() || owner.replaces(id, epoch));
        if (!retry || current.isOngoing()) {
          return FENCED;
        }
        next = owner;
      } else if (current.isOngoing()) {
        Transition abort = fence(current, clusterBumpsEpochs, newId, nowMs);
        return abort instanceof Write write ? new AbortFirst(write.next()) : abort;
      } else if (!owner.isExhausted() && (recovers || owner.id() >= restoredEnd)) {
        next = owner.bumped(recovers);
      } else if (newId == NONE) {
        return new NeedsProducerId();
      } else {
        next = owner.replacedBy(newId, recovers);
      }
      return new Write(TransactionRecord.empty(next, timeoutMs, nowMs));
    };
  }

  /** Changes nothing, and fails unless the given producer id and epoch own the transactional id. */
  static Rule verify(long id, short epoch) {
    return (current, newId, nowMs) -> checkOwner(current, id, epoch);
  }

  /** AddPartitionsToTxn and AddOffsetsToTxn. */
  static Rule add(long id, short epoch, List<TopicPartition> partitions, boolean version2) {
    return (current, newId, nowMs) -> {
      Transition checked = checkOwner(current, id, epoch);
      if (current == null || !checked.equals(Transition.UNCHANGED)) {
        return checked;
      }
      return current.isOngoing() && partitions.stream().allMatch(current::contains)
          ? Transition.UNCHANGED
          : new Write(current.withPartitions(partitions, version2, nowMs));
    };
  }

  /** EndTxn before version 5, which does not bump the producer epoch. */
  static Rule end(long id, short epoch, boolean commit) {
    return (current, newId, nowMs) -> {
      Transition checked = checkOwner(current, id, epoch);
      if (current == null || !checked.equals(Transition.UNCHANGED)) {
        return checked;
      }
      return current.isOngoing()
          ? new Write(current.prepared(commit, current.producer(), false, nowMs))
          : retryOfEnd(current, commit);
    };
  }

  /**
   * EndTxn from version 5 on, which bumps the producer epoch to keep late requests out of the next
   * transaction.
   */
  static Rule endAndBump(long id, short epoch, boolean commit) {
    return (current, newId, nowMs) -> {
      if (current == null) {
        return WRONG_ID;
      }
      ProducerIdentity owner = current.producer();
      // The previous epoch indicates a retry only if ending the transaction bumped the epoch.
      // Otherwise that epoch belongs to a fenced producer.
      boolean ended = !current.isOngoing() && current.bumpsEpoch();
      if (ended
          && ((id == owner.id() && epoch + 1 == owner.epoch()) || owner.replaces(id, epoch))) {
        return retryOfEnd(current, commit);
      }
      Transition checked = checkOwner(current, id, epoch);
      if (!checked.equals(Transition.UNCHANGED)) {
        return checked;
      }
      // A producer cannot know whether a failed Produce started a transaction, so it may always
      // abort.
      return commit && !current.isOngoing()
          ? WRONG_STATE
          : prepareInNewEpoch(current, commit, newId, nowMs);
    };
  }

  /**
   * Aborts a transaction that has timed out, unless its state has changed by the time the rule
   * runs.
   */
  static Rule timeOut(TransactionRecord open, boolean clusterBumpsEpochs) {
    return (current, newId, nowMs) ->
        open.equals(current) ? fence(open, clusterBumpsEpochs, newId, nowMs) : Transition.UNCHANGED;
  }

  /**
   * Aborts the open transaction and fences its producer: the markers carry a new epoch, so
   * partitions reject the producer's later writes.
   */
  private static Transition fence(
      TransactionRecord open, boolean version2, long newId, long nowMs) {
    return version2
        ? prepareInNewEpoch(open, false, newId, nowMs)
        : new Write(open.prepared(false, open.producer().bumped(false), false, nowMs));
  }

  private static Transition prepareInNewEpoch(
      TransactionRecord current, boolean commit, long newId, long nowMs) {
    ProducerIdentity marker = current.producer().bumped(true);
    if (current.producer().isExhausted()) {
      if (newId == NONE) {
        return new NeedsProducerId();
      }
      marker = marker.followedBy(newId);
    }
    return new Write(current.prepared(commit, marker, true, nowMs));
  }

  private static Transition retryOfEnd(TransactionRecord current, boolean commit) {
    boolean same = current.state() != TransactionState.EMPTY && current.isCommit() == commit;
    return same ? Transition.UNCHANGED : WRONG_STATE;
  }

  private static Transition checkOwner(@Nullable TransactionRecord current, long id, short epoch) {
    if (current == null || current.producer().id() != id) {
      return WRONG_ID;
    }
    return current.producer().epoch() == epoch ? Transition.UNCHANGED : FENCED;
  }
}
