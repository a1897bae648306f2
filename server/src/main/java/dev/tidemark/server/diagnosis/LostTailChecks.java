package dev.tidemark.server.diagnosis;

import dev.tidemark.replica.losttail.LostTailEntry;
import dev.tidemark.server.contract.Finding;
import dev.tidemark.server.contract.Finding.Severity;
import dev.tidemark.server.survey.LostTailCalls;
import java.util.List;
import java.util.Map;
import org.apache.kafka.common.TopicPartition;

/** Finds records that were lost, or that a broker may have taken down with it. */
final class LostTailChecks {
  static final String CHECK = "lost-tail";

  private LostTailChecks() {}

  static void run(Map<String, LostTailEntry> tailsById, List<Observation> found) {
    tailsById.entrySet().stream()
        .sorted(Map.Entry.comparingByValue(LostTailCalls.worstFirst()))
        .forEach(one -> found.add(linked(one.getKey(), one.getValue())));
  }

  private static Observation linked(String id, LostTailEntry tail) {
    Fault cause =
        tail.state() == LostTailEntry.State.UNCONFIRMED
            ? new Fault.Broker(tail.ofBroker())
            : new Fault.Rewrite(new TopicPartition(tail.topic(), tail.partition()));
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
              "Write what is needed again with 'lost-tail replay' and --all or --offsets, then use 'lost-tail drop'.",
              "tidemark lost-tail show " + id);
      case UNCONFIRMED ->
          new Finding(
              Severity.WARNING,
              CHECK,
              subject,
              uncertain,
              "Start that broker to find out.",
              "tidemark lost-tail list --topic=" + tail.topic());
      case GONE ->
          new Finding(
              Severity.WARNING,
              CHECK,
              subject,
              uncertain,
              "Its log is gone. Check the producers, then drop the entry.",
              "tidemark lost-tail drop " + id);
    };
  }
}
