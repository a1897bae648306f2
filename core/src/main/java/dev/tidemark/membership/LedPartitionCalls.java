package dev.tidemark.membership;

import dev.tidemark.env.Reply;
import dev.tidemark.log.common.LogId;
import java.util.List;
import java.util.Map;
import java.util.function.Consumer;
import org.apache.kafka.common.Uuid;

/**
 * This broker's requests to the controller about its own replicas. Each reply is called on the data
 * shard, after the metadata with the change is published there.
 */
public interface LedPartitionCalls {
  /** Requests a new leader epoch for a log that has lost no records. The reply is that epoch. */
  void renew(LogId partition, Reply<Integer> reply);

  /**
   * Like {@link #renew}, for a log that may have lost records. Another replica becomes leader if
   * one can.
   */
  void renewAfterLoss(LogId partition, Reply<Integer> reply);

  /**
   * Requests the removal of this broker's replicas from the ISR and ELR. The metadata shows whether
   * it succeeded.
   *
   * @param onComplete gets the replicas that stay because no other replica could lead
   */
  void withdraw(Map<LogId, WithdrawalRequest> replicas, Consumer<List<LogId>> onComplete);

  /** Assigns the replica to a log directory. */
  void assign(LogId partition, Uuid directoryId, Reply<Uuid> reply);
}
