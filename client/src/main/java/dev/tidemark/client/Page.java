package dev.tidemark.client;

import java.util.List;
import org.apache.kafka.clients.consumer.ConsumerRecord;

/**
 * Consecutive committed records, as one consumer fetched them.
 *
 * @param last the token of the last offset that the consumer moved past, which may be in a control
 *     batch; a start token if the consumer did not advance
 */
record Page(
    List<ConsumerRecord<byte[], byte[]>> records, long nextOffset, long highWatermark, Token last) {
  /**
   * Returns whether the page proves that the token's record is committed. It does if it has a batch
   * of the token's epoch at or after the token's offset, because the log up to that batch is then
   * the log of that epoch's leader.
   */
  boolean proves(Token token) {
    return (last.leaderEpoch() == token.leaderEpoch() && last.offset() >= token.offset())
        || records.stream()
            .anyMatch(record ->
                record.offset() >= token.offset()
                    && record.leaderEpoch().orElse(-1) == token.leaderEpoch());
  }

  /**
   * Returns whether the page reaches the token's offset in an older epoch, which means that the
   * token's leader has since overwritten those records.
   */
  boolean predates(Token token) {
    return last.offset() >= token.offset() && last.leaderEpoch() < token.leaderEpoch();
  }
}
