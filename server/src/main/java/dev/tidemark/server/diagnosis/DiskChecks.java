package dev.tidemark.server.diagnosis;

import dev.tidemark.env.SuggestedCommand;
import dev.tidemark.logdir.WaitingCopy;
import dev.tidemark.protocol.field.PrivateField;
import dev.tidemark.server.contract.Finding.Severity;
import dev.tidemark.server.survey.BrokerReport;
import dev.tidemark.server.survey.DiskUsage;
import dev.tidemark.server.survey.Survey;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.internals.Topic;
import org.apache.kafka.common.message.DescribeLogDirsResponseData.DescribeLogDirsPartition;
import org.apache.kafka.common.message.DescribeLogDirsResponseData.DescribeLogDirsResult;
import org.apache.kafka.common.message.DescribeLogDirsResponseData.DescribeLogDirsTopic;
import org.apache.kafka.common.protocol.Errors;

/** Finds failed and filling disks, and what would free space on them. */
final class DiskChecks {
  private static final double CRITICAL_PERCENT = 95;

  /** A topic with less of the volume is not worth its records. */
  private static final double MIN_TOPIC_SHARE = 0.01;

  /** Lowering the total retention would delete history, and free little on the disk. */
  private static final String HOW_TO_SHRINK_TIERED =
      "Or lower its local.retention.bytes (per partition) or local.retention.ms. Only uploaded records leave the disk; see 'tidemark remote status'.";

  private DiskChecks() {}

  static void run(
      Survey survey, BrokerReport report, List<Observation> found, List<Observation> risks) {
    int id = report.node().id();
    for (DescribeLogDirsResult dir : report.logDirs()) {
      DiskUsage usage = DiskUsage.of(dir, report.snapshot());
      if (dir.errorCode() != Errors.NONE.code()) {
        found.add(
            finding(
                    Severity.CRITICAL,
                    "log-dir-offline",
                    id,
                    dir.logDir() + " is offline.",
                    "Replace the disk and restart the broker.")
                .proving(new Fault.Broker(id)));
      } else if (usage.usedPercent() >= CRITICAL_PERCENT) {
        found.add(full(Severity.CRITICAL, survey, id, usage).proving(new Fault.Broker(id)));
      } else if (usage.isLow()) {
        risks.add(full(Severity.WARNING, survey, id, usage));
      }
      if (dir.errorCode() == Errors.NONE.code()) {
        WaitingCopy.allIn(dir).forEach(copy -> found.add(waiting(id, dir, copy)));
      }
    }
  }

  private static Observation waiting(int id, DescribeLogDirsResult dir, WaitingCopy copy) {
    TopicPartition partition = new TopicPartition(copy.topic(), copy.partition());
    String problem =
        copy.isLostTail()
            ? "must save a lost tail before it can follow its leader. That"
            : "is damaged and offline. Repairing it";
    String remedy =
        copy.isLostTail()
            ? "Add space, or drop old lost tails. The replica continues without a restart."
            : "Add space, or delete old -damaged directories. Or verify that the other replicas are intact, and then delete the directory %s on broker %d. The copy starts without a restart."
                .formatted(partition, id);
    return Observation.of(
            Severity.CRITICAL,
            "repair-needs-space",
            partition.toString(),
            "The replica on broker %d %s needs %s free in %s, including other running copies; %s are free."
                .formatted(
                    id,
                    problem,
                    Phrases.megabytes((double) copy.neededBytes()),
                    dir.logDir(),
                    Phrases.megabytes((double) dir.usableBytes())),
            remedy,
            SuggestedCommand.of("verify --partition " + copy.partition(), copy.topic(), ""))
        .in(copy.topic())
        .proving(new Fault.Replica(partition, id))
        .groupedBy(id);
  }

  private static Observation finding(
      Severity severity, String check, int id, String problem, String remedy) {
    return Observation.of(
        severity, check, "broker " + id, problem, remedy, "tidemark log-dirs --broker " + id);
  }

  private static Observation full(Severity severity, Survey survey, int id, DiskUsage usage) {
    DescribeLogDirsResult dir = usage.dir();
    String state = describe(usage);
    long topicBytes = dir.topics().stream().mapToLong(DiskChecks::bytes).sum();
    DescribeLogDirsTopic largest =
        dir.topics().stream()
            .filter(one ->
                !Topic.isInternal(one.name()) && survey.topicConfigs().containsKey(one.name()))
            .max(Comparator.comparingLong(DiskChecks::bytes))
            .orElse(null);
    boolean isMostlyTopics = 2 * topicBytes >= dir.totalBytes() - dir.usableBytes();
    String remedy =
        isMostlyTopics
            ? "Add space."
            : "Add space, or remove other files from the volume: replicas take only %s."
                .formatted(Phrases.megabytes((double) topicBytes));
    if (largest == null
        || bytes(largest) == 0
        || (!isMostlyTopics && bytes(largest) < MIN_TOPIC_SHARE * dir.totalBytes())) {
      return finding(severity, "disk-full", id, state, remedy);
    }
    String size = Phrases.megabytes((double) bytes(largest));
    boolean isTiered = survey.isTiered(largest.name());
    return finding(
            severity,
            "disk-full",
            id,
            "%s The largest topic, %s, takes %s.".formatted(state, largest.name(), size),
            remedy
                + " "
                + (isTiered
                    ? HOW_TO_SHRINK_TIERED
                    : howToShrink(
                        largest, survey.topicConfigs().getOrDefault(largest.name(), Map.of()))))
        .causedBy(isTiered ? List.of(new Fault.Bucket()) : List.of())
        .naming(largest.name(), "%s The largest topic takes %s.".formatted(state, size));
  }

  private static String describe(DiskUsage usage) {
    String space =
        "%s is %d %% full; %s are free."
            .formatted(
                usage.dir().logDir(),
                (int) usage.usedPercent(),
                Phrases.megabytes((double) usage.dir().usableBytes()));
    long secondsLeft = usage.secondsLeft();
    return secondsLeft == 0 || secondsLeft == Long.MAX_VALUE
        ? space
        : "%s At the present rate of %s/s, it is full in %s."
            .formatted(
                space,
                Phrases.megabytes((double) usage.trend().bytesPerSecond()),
                Phrases.duration(secondsLeft));
  }

  private static String howToShrink(DescribeLogDirsTopic topic, Map<String, String> configs) {
    if (!configs.getOrDefault("cleanup.policy", "").contains("delete")) {
      return "Or move or delete that topic: its cleanup.policy rules out retention.";
    }
    // Kafka and earlier releases do not report the size of the active segment.
    long segmentBytes = Long.parseLong(configs.getOrDefault("segment.bytes", "0"));
    long closedBytes =
        topic.partitions().stream()
            .mapToLong(one ->
                PrivateField.CLOSED_BYTES.longIn(
                    one, Math.max(0, one.partitionSize() - segmentBytes)))
            .sum();
    String advice =
        closedBytes > 0
            ? "Or lower its retention.bytes (per partition) or retention.ms: %s are in closed segments."
                .formatted(Phrases.megabytes((double) closedBytes))
            : "Or give up all its records, since each partition has only one segment: set retention.bytes=0, and restore the old value once the space is free. Then lower segment.bytes.";
    return advice + " Retention runs every five minutes by default.";
  }

  private static long bytes(DescribeLogDirsTopic topic) {
    return topic.partitions().stream().mapToLong(DescribeLogDirsPartition::partitionSize).sum();
  }
}
