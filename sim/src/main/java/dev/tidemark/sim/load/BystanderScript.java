package dev.tidemark.sim.load;

import dev.tidemark.sim.TransactionRequests.Call;
import java.util.List;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.protocol.ApiMessage;
import org.jspecify.annotations.Nullable;

/** The requests that a {@link Bystander} repeats, one at a time. */
interface BystanderScript {
  /** A request for the leader of a partition. */
  record Step(TopicPartition partition, Call call) {}

  enum Result {
    /** The request has succeeded, and has committed what the client is there to write. */
    COMMITTED,
    SERVED,
    /** The client has not advanced, and its time keeps running. */
    RETRY,
    /** The client starts or has to start again, which needs more than its own partitions. */
    SETUP
  }

  /** The partitions without which the client cannot advance. */
  List<TopicPartition> partitions();

  /** How many successes show that all these partitions have recovered. */
  int successesToRecover();

  /** {@code successes} counts from when the partitions' condition last changed. */
  Step next(int successes);

  /** Handles the response to the latest step, or null if none arrived. */
  Result onResponse(@Nullable ApiMessage response);
}
