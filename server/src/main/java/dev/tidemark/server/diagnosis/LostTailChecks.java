package dev.tidemark.server.diagnosis;

import dev.tidemark.replica.losttail.LostTailEntry;
import dev.tidemark.server.contract.Finding;
import dev.tidemark.server.contract.Finding.Severity;
import dev.tidemark.server.survey.ClusterCalls;
import dev.tidemark.server.survey.LatestWrites;
import dev.tidemark.server.survey.LostTailCalls;
import dev.tidemark.server.survey.Survey;
import java.util.Comparator;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.stream.Collectors;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.internals.Topic;

/** Finds records that were lost, or that a broker may have taken down with it. */
final class LostTailChecks {
  static final String CHECK = "lost-tail";
  static final String SAFE_RECORDS =
      "Acknowledged acks=all records are safe, unless an election was unclean.";

  private LostTailChecks() {}

  /**
   * Orders tails by their partitions' latest writes, which {@link #run} keeps among equal losses.
   * An idle partition is the least likely to have had records that were not yet replicated.
   */
  static Map<String, LostTailEntry> latestFirst(
      ClusterCalls calls, Survey survey, Map<String, LostTailEntry> tailsById) {
    Map<TopicPartition, Long> timesMs =
        LatestWrites.of(
            calls,
            survey,
            tailsById.values().stream()
                .filter(tail ->
                    tail.state() != LostTailEntry.State.EXACT && !Topic.isInternal(tail.topic()))
                .map(LostTailChecks::partitionOf)
                .collect(Collectors.toSet()));
    Map<String, LostTailEntry> ordered = new LinkedHashMap<>();
    tailsById.entrySet().stream()
        .sorted(
            Comparator.comparingLong(
                one -> -timesMs.getOrDefault(partitionOf(one.getValue()), -1L)))
        .forEachOrdered(one -> ordered.put(one.getKey(), one.getValue()));
    return ordered;
  }

  static void run(Map<String, LostTailEntry> tailsById, List<Observation> found) {
    tailsById.entrySet().stream()
        .sorted(Map.Entry.comparingByValue(LostTailCalls.worstFirst()))
        .forEach(one -> found.add(linked(one.getKey(), one.getValue())));
  }

  private static Observation linked(String id, LostTailEntry tail) {
    Fault cause =
        tail.state() == LostTailEntry.State.UNCONFIRMED
            ? new Fault.Broker(tail.ofBroker())
            : new Fault.Rewrite(partitionOf(tail));
    return Observation.of(lostTail(id, tail))
        .in(tail.topic())
        .causedBy(cause)
        .groupedBy(tail.ofBroker());
  }

  private static Finding lostTail(String id, LostTailEntry tail) {
    String subject = tail.topic() + "-" + tail.partition();
    String uncertain =
        "Records of broker %d from offset %d on may be lost."
            .formatted(tail.ofBroker(), tail.startOffset());
    return switch (tail.state()) {
      case EXACT ->
          new Finding(
              tail.committedRecords() > 0 ? Severity.CRITICAL : Severity.WARNING,
              CHECK,
              subject,
              "Broker %d truncated %d %s, %d of them committed."
                  .formatted(
                      tail.ofBroker(),
                      tail.records(),
                      tail.records() == 1 ? "record" : "records",
                      tail.committedRecords()),
              "Under acks=1, even uncommitted records were acknowledged. Write what is needed again with 'tidemark lost-tail replay %1$s' and --all or --offsets, then run 'tidemark lost-tail drop %1$s'."
                  .formatted(id),
              "tidemark lost-tail show " + id);
      case UNCONFIRMED ->
          new Finding(
              Severity.WARNING,
              CHECK,
              subject,
              uncertain,
              "%s Start that broker to find out about the others. If it is gone for good, run 'tidemark lost-tail drop %s'."
                  .formatted(SAFE_RECORDS, id),
              "tidemark lost-tail list --topic=" + tail.topic());
      case GONE ->
          new Finding(
              Severity.WARNING,
              CHECK,
              subject,
              uncertain,
              "Its log is gone. "
                  + SAFE_RECORDS
                  + " Check the other producers, then drop the entry.",
              "tidemark lost-tail drop " + id);
    };
  }

  private static TopicPartition partitionOf(LostTailEntry tail) {
    return new TopicPartition(tail.topic(), tail.partition());
  }
}
