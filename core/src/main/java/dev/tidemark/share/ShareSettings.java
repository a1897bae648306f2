package dev.tidemark.share;

import java.time.Duration;
import java.util.Optional;
import java.util.function.Supplier;
import org.apache.kafka.common.requests.ListOffsetsRequest;
import org.apache.kafka.coordinator.group.modern.share.ShareGroupConfigProvider;

/**
 * The configs of one share group, with the broker's defaults filled in.
 *
 * @param maxLocks how many offsets of a partition may be in flight
 * @param renews whether members may renew their locks
 * @param autoOffsetReset {@code earliest}, {@code latest} or {@code by_duration:} and a duration
 * @param deadLetterTopic empty for none
 * @param copiesRecords whether a dead letter has the key and value of its record
 * @param keepsFailed whether a record outlives its delivery limit; see {@link FailedRecords}
 */
public record ShareSettings(
    int lockDurationMs,
    int deliveryLimit,
    int maxLocks,
    boolean renews,
    boolean readCommitted,
    String autoOffsetReset,
    String deadLetterTopic,
    boolean copiesRecords,
    boolean keepsFailed) {

  /** The timestamp that ListOffsets resolves to the first offset of a new group. */
  long startTimestamp(long nowMs) {
    int colon = autoOffsetReset.indexOf(':');
    if (colon < 0) {
      return autoOffsetReset.equals("earliest")
          ? ListOffsetsRequest.EARLIEST_TIMESTAMP
          : ListOffsetsRequest.LATEST_TIMESTAMP;
    }
    Duration age = Duration.parse(autoOffsetReset.substring(colon + 1));
    return age.compareTo(Duration.ofMillis(nowMs)) > 0 ? 0 : nowMs - age.toMillis();
  }

  /** Presents the settings that {@code current} returns to Kafka's share partition. */
  static ShareGroupConfigProvider asProvider(Supplier<ShareSettings> current) {
    return new ShareGroupConfigProvider(null) {
      @Override
      public int recordLockDurationMsOrDefault(String group, int unused) {
        return current.get().lockDurationMs;
      }

      @Override
      public int deliveryCountLimitOrDefault(String group, int unused) {
        return current.get().deliveryLimit;
      }

      @Override
      public int partitionMaxRecordLocksOrDefault(String group, int unused) {
        return current.get().maxLocks;
      }

      @Override
      public boolean isRenewAcknowledgeEnabled(String group) {
        return current.get().renews;
      }

      @Override
      public Optional<String> errorsDLQTopicName(String group) {
        return Optional.of(current.get().deadLetterTopic).filter(name -> !name.isEmpty());
      }
    };
  }
}
