package dev.tidemark.server.diagnosis;

import dev.tidemark.server.contract.Finding.Severity;
import dev.tidemark.share.StuckRecords;

/** Names the records that share groups cannot finish. */
final class QueueChecks {
  private QueueChecks() {}

  static Observation of(StuckRecords stuck) {
    return Observation.of(
            Severity.WARNING,
            "stuck-record",
            stuck.topic() + "-" + stuck.partition(),
            problem(stuck),
            remedy(stuck),
            "tidemark consume %s --partition %d --offset %d --max-messages 1"
                .formatted(stuck.topic(), stuck.partition(), stuck.offset()))
        .in(stuck.topic());
  }

  private static String problem(StuckRecords stuck) {
    String text =
        stuck.rejected()
            ? "Share group %s has rejected offset %d.".formatted(stuck.group(), stuck.offset())
            : "Share group %s has not finished offset %d in %d deliveries."
                .formatted(stuck.group(), stuck.offset(), stuck.deliveries());
    String cause = stuck.problem();
    if (cause != null) {
      text +=
          " Its dead letter for %s is not written: %s."
              .formatted(stuck.deadLetterTopic(), cause.replaceFirst("\\.$", ""));
    }
    return stuck.count() > 1 ? text + " In all, " + stuck.count() + " records are stuck." : text;
  }

  private static String remedy(StuckRecords stuck) {
    String advice =
        stuck.problem() == null
            ? "Fix the consumer, have it reject the record, or set the group's errors.deadletterqueue.topic.name."
            : "Fix the dead-letter queue, or unset the group's errors.deadletterqueue.topic.name.";
    return advice + " The broker keeps trying until the topic's retention deletes the record.";
  }
}
