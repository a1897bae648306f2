package dev.tidemark.client;

import java.util.List;
import org.apache.kafka.clients.consumer.ConsumerRecord;

/**
 * Consecutive committed records, as one consumer fetched them.
 *
 * @param last the last offset passed, which may be a control batch; a start token if there was none
 */
record Page(
    List<ConsumerRecord<byte[], byte[]>> records, long nextOffset, long highWatermark, Token last) {
  /**
   * Returns whether the page proves the token: it has a batch of the token's epoch at or after its
   * offset, which implies that leader's log up to there.
   */
  boolean proves(Token token) {
    return (last.leaderEpoch() == token.leaderEpoch() && last.offset() >= token.offset())
        || records.stream()
            .anyMatch(
                record ->
                    record.offset() >= token.offset()
                        && record.leaderEpoch().orElse(-1) == token.leaderEpoch());
  }

  /** Returns whether the page belongs to a history that the token's leader has overwritten. */
  boolean predates(Token token) {
    return last.offset() >= token.offset() && last.leaderEpoch() < token.leaderEpoch();
  }
}
