package dev.tidemark.topic;

import java.util.function.Consumer;
import org.apache.kafka.common.errors.KafkaStorageException;

/**
 * Checks that the log directories have space for new partitions. The check precedes the
 * controller's decision, because a committed topic that cannot be stored would exist but be
 * unusable.
 */
@FunctionalInterface
public interface SpaceForPartitions {
  /** Queries the file systems in the background, and then calls one callback on this shard. */
  void check(Runnable onAvailable, Consumer<KafkaStorageException> onUnavailable);
}
