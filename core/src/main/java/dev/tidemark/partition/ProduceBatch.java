package dev.tidemark.partition;

import java.nio.ByteBuffer;
import org.apache.kafka.common.Uuid;
import org.jspecify.annotations.Nullable;

/**
 * The records of a Produce request for one partition.
 *
 * @param topic null if no topic has {@code topicId}
 * @param topicId zero or {@link #UNKNOWN_NAME} if the request uses topic names
 * @param records must stay valid until the append has a result; offsets are assigned in place
 * @param repeated whether the request has named this partition before, which is an error
 * @param transaction null if the request has no transactional id
 */
public record ProduceBatch(
    @Nullable String topic,
    Uuid topicId,
    int partition,
    @Nullable ByteBuffer records,
    boolean repeated,
    ProduceOptions options,
    @Nullable TransactionalWrite transaction) {
  /** The id of a topic whose name was unknown when the ACLs were checked. No topic has it. */
  public static final Uuid UNKNOWN_NAME = new Uuid(0, -1);

  /** The topic's name or id, whichever the producer uses. */
  Object topicKey() {
    boolean usesName = Uuid.ZERO_UUID.equals(topicId) || UNKNOWN_NAME.equals(topicId);
    return topic != null && usesName ? topic : topicId;
  }
}
