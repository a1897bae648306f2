package dev.tidemark.transaction;

import dev.tidemark.transaction.TransactionVerifier.Mode;
import java.util.Collection;
import java.util.function.Consumer;
import java.util.function.Function;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.protocol.Errors;

/** Gives any data shard access to the {@link TransactionVerifier}. */
@FunctionalInterface
public interface WriteVerifier {
  /**
   * Calls back once, in a later event, with each partition's error for the client: {@code NONE} if
   * it may write.
   */
  void verify(
      String transactionalId,
      long producerId,
      short producerEpoch,
      Collection<TopicPartition> partitions,
      Mode mode,
      Consumer<Function<TopicPartition, Errors>> done);
}
