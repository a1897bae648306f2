package dev.tidemark.membership;

import dev.tidemark.log.LogId;
import dev.tidemark.metadata.Reply;
import java.util.List;
import java.util.Map;
import java.util.function.Consumer;
import org.apache.kafka.common.Uuid;

/**
 * What this broker has the controller write down of a partition that it leads. Each reply comes on
 * the data shard, after the metadata that holds the change.
 */
public interface LedPartitionCalls {
  /** Asks for a new leader epoch, which is the reply, for a log that has lost no record. */
  void renew(LogId partition, Reply<Integer> reply);

  /** The same for a log that may have; another replica leads in that epoch if one can. */
  void renewAfterLoss(LogId partition, Reply<Integer> reply);

  /**
   * Asks to take replicas of this broker out of ISR and ELR. The metadata show whether that was
   * done.
   *
   * @param whenAnswered gets the replicas that stay because no other could lead
   */
  void withdraw(Map<LogId, WithdrawalRequest> replicas, Consumer<List<LogId>> whenAnswered);

  /** Notes the data folder that the partition lies in from now on. */
  void assign(LogId partition, Uuid directoryId, Reply<Uuid> reply);
}
