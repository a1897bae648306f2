package dev.tidemark.matrix;

import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import org.apache.kafka.common.TopicPartition;

/**
 * Judges what an application has written and read during a fault, by what its defaults promise. A
 * consumer that rejoins its group goes back to its committed offsets, so it may repeat the records
 * that were not committed when the fault began.
 */
final class OwnTopic {
  private final Application application;
  private final Client client;
  private final Map<TopicPartition, Long> committedBefore;
  private final int repeatsBefore;
  private List<Entry> readBeforeInspection = List.of();
  private Set<String> acknowledged = Set.of();
  private List<Entry> stored = List.of();

  /** Call before the fault. */
  OwnTopic(Application application, Map<TopicPartition, Long> committedBefore) {
    this.application = application;
    this.client = application.client();
    this.committedBefore = committedBefore;
    this.repeatsBefore = Problem.repeats(read()).size();
  }

  Application application() {
    return application;
  }

  private List<Entry> read() {
    return application.entries(client.topic());
  }

  /** Call after the repair. The log comes last, since the application goes on writing. */
  void inspect(Cluster cluster) throws Exception {
    readBeforeInspection = read();
    acknowledged = application.ackNsByKey().keySet();
    stored = Logs.stored(cluster, client.topic());
  }

  boolean isRead() {
    return Problem.without(stored, read()).isEmpty();
  }

  Optional<Problem> problem() {
    List<String> keys = stored.stream().map(Entry::key).toList();
    List<String> lost =
        client.has(Client.Default.ACKS_ALL) ? Problem.without(acknowledged, keys) : List.of();
    List<String> duplicates =
        client.has(Client.Default.IDEMPOTENCE) ? Problem.repeats(keys) : List.of();
    List<Entry> repeats =
        Problem.repeats(read()).stream()
            .skip(repeatsBefore)
            .filter(entry -> entry.isBelow(committedBefore, client.topic()))
            .toList();
    return Problem.ifAny("loses writes", lost)
        .or(() -> Problem.ifAny("duplicates writes", duplicates))
        .or(() -> Problem.ifAny("misses records", Problem.without(stored, read())))
        .or(() -> Problem.ifAny("repeats records", repeats))
        .or(() ->
            Problem.ifAny("returns extra records", Problem.without(readBeforeInspection, stored)));
  }
}
