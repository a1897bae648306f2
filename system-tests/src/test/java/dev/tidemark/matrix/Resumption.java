package dev.tidemark.matrix;

import static java.util.stream.Collectors.toSet;

import java.time.Duration;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.stream.Stream;

/**
 * How long after a mark an application had resumed on all partitions of its topic; empty if it has
 * not.
 *
 * @param producer until the acknowledgment of a later write. It counts only if the record was also
 *     read, since a leader that is cut off acknowledges {@code acks=1} writes that it then loses.
 * @param consumer until it read a later write
 */
record Resumption(Optional<Duration> producer, Optional<Duration> consumer) {
  static Resumption of(Application application, Traffic.Mark mark) {
    var reads = application.reads(application.client().topic());
    Set<String> readKeys = reads.stream().map(read -> read.entry().key()).collect(toSet());
    return new Resumption(
        onAllPartitions(
            mark,
            application.ackNsByKey().entrySet().stream()
                .filter(ack -> readKeys.contains(ack.getKey()))),
        onAllPartitions(
            mark, reads.stream().map(read -> Map.entry(read.entry().key(), read.atNs()))));
  }

  /** Whether the producer reports success, whatever the consumer does. */
  static boolean isAcknowledged(Application application, Traffic.Mark mark) {
    return onAllPartitions(mark, application.ackNsByKey().entrySet().stream()).isPresent();
  }

  private static Optional<Duration> onAllPartitions(
      Traffic.Mark mark, Stream<Map.Entry<String, Long>> keysAndNs) {
    var events = keysAndNs.toList();
    long slowestNs = 0;
    for (int partition : Traffic.PARTITIONS) {
      var firstNs =
          events.stream()
              .filter(event -> mark.covers(event.getKey(), partition))
              .mapToLong(event -> event.getValue() - mark.atNs())
              .min();
      if (firstNs.isEmpty()) {
        return Optional.empty();
      }
      slowestNs = Math.max(slowestNs, firstNs.getAsLong());
    }
    return Optional.of(Duration.ofNanos(slowestNs));
  }

  boolean isComplete() {
    return producer.isPresent() && consumer.isPresent();
  }
}
