package dev.tidemark.partition.request;

import java.nio.ByteBuffer;
import org.apache.kafka.common.Uuid;
import org.jspecify.annotations.Nullable;

/**
 * The records of a Produce request for one partition.
 *
 * @param topic null if no topic has {@code topicId}
 * @param topicId zero for whichever topic has the name
 * @param usesId whether the producer has sent the id instead of the name
 * @param records must stay valid until the append has a result; offsets are assigned in place
 * @param repeated whether the request has named this partition before, which is an error
 * @param transaction null if the request has no transactional id
 */
public record ProduceBatch(
    @Nullable String topic,
    Uuid topicId,
    boolean usesId,
    int partition,
    @Nullable ByteBuffer records,
    boolean repeated,
    ProduceOptions options,
    @Nullable TransactionalWrite transaction) {
  /** The topic's name or id, whichever the producer uses. */
  Object topicKey() {
    return topic != null && !usesId ? topic : topicId;
  }
}
