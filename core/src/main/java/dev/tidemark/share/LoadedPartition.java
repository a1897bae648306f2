package dev.tidemark.share;

import dev.tidemark.env.Probe;
import java.util.List;
import kafka.server.share.ShardSharePartition;
import org.apache.kafka.common.TopicIdPartition;
import org.jspecify.annotations.Nullable;

/** The parts of a {@link LedSharePartition} that exist once its stored state is loaded. */
record LoadedPartition(
    ShardSharePartition state,
    StateWriter writer,
    DeadLetters deadLetters,
    FailedRecords failed,
    ShareReader reader) {

  /** Whether a record may hold the start offset back until an application or an admin acts. */
  boolean isStuck() {
    return !failed.isEmpty() || deadLetters.isStuck();
  }

  /**
   * Lets delivery go on behind stuck records.
   *
   * @return whether records may have become available
   */
  boolean passStuck(boolean isShortOfHeap) {
    if (!isStuck()) {
      state.narrow();
      return false;
    }
    if ((state.isFull() || isShortOfHeap) && state.widen()) {
      Probe.SHARE_WINDOW_FOLDED.reached();
      return true;
    }
    return false;
  }

  /**
   * Tries stuck records again, as far as their pauses allow.
   *
   * @return whether a record has become available
   */
  boolean retryStuck(ShareSettings settings) {
    deadLetters.resume();
    return !failed.isEmpty() && failed.offerNext(state, reader.hasRecords(settings));
  }

  /** When {@link #retryStuck} has new work, in application time. */
  long nextRetryMs() {
    return Math.min(failed.nextPauseEndMs(), deadLetters.retryMs());
  }

  /** Returns null if there are none. */
  @Nullable StuckRecords stuckRecords(String group, TopicIdPartition id, String deadLetterTopic) {
    DeadLetters.Waiting letters = deadLetters.waiting();
    List<FailedRecords.Failed> all = failed.all(state);
    if (letters != null) {
      return new StuckRecords(
          group,
          id.topic(),
          id.partition(),
          letters.offset(),
          letters.isRejected()
              ? letters.count() + all.size()
              : Math.max(letters.count(), all.size()),
          letters.deliveries(),
          letters.isRejected(),
          deadLetterTopic,
          letters.problem());
    }
    // One whose first letter is on its way is not stuck.
    List<FailedRecords.Failed> stuck =
        all.stream().filter(one -> deadLetterTopic.isEmpty() || one.problem() != null).toList();
    return stuck.isEmpty()
        ? null
        : new StuckRecords(
            group,
            id.topic(),
            id.partition(),
            stuck.getFirst().offset(),
            stuck.size(),
            stuck.getFirst().deliveries(),
            false,
            deadLetterTopic,
            stuck.getFirst().problem());
  }
}
