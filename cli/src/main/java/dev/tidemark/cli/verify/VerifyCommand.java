package dev.tidemark.cli.verify;

import dev.tidemark.cli.cluster.Reassignments;
import dev.tidemark.cli.cluster.Topics;
import dev.tidemark.cli.common.BootstrapOptions;
import dev.tidemark.cli.common.CommandException;
import dev.tidemark.cli.common.ExitCodes;
import dev.tidemark.cli.common.OutputOptions;
import dev.tidemark.cli.common.SizeConverter;
import dev.tidemark.cli.common.TextTable;
import dev.tidemark.cli.common.WaitNotice;
import dev.tidemark.cli.verify.PartitionVerdict.Status;
import dev.tidemark.monitor.RemoteUsage;
import dev.tidemark.repair.compare.ReplicaDifference;
import dev.tidemark.server.diagnosis.Phrases;
import dev.tidemark.server.survey.ClusterCalls;
import dev.tidemark.server.survey.HiddenTopics;
import dev.tidemark.server.survey.Survey;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import java.util.concurrent.Callable;
import java.util.stream.Collectors;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.errors.TopicAuthorizationException;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

/** {@code tidemark verify}. */
@Command(
    name = "verify",
    description = {
      "Checks every committed batch on every replica, and compares the replicas' checksums.",
      "Exits with 1 if a replica is damaged, differs or cannot be read."
    })
public final class VerifyCommand implements Callable<Integer> {
  /**
   * The command's output. {@code repaired} lists the replicas that differed within the last day and
   * now match again. {@code unchecked} lists the history that only the bucket has.
   */
  record Report(
      boolean ok,
      long bytesRead,
      List<PartitionVerdict> partitions,
      List<ReplicaDifference> repaired,
      List<History> unchecked) {}

  /** {@code endOffset} is exclusive. */
  record History(String topic, int partition, long startOffset, long endOffset) {}

  @Mixin BootstrapOptions bootstrap = new BootstrapOptions();
  @Mixin OutputOptions output = new OutputOptions();

  @Parameters(arity = "0..*", paramLabel = "TOPIC", description = "The topics. Default: all.")
  List<String> topics = new ArrayList<>();

  @Option(
      names = {"-p", "--partition"},
      paramLabel = "N",
      description = "Only this partition; needs exactly one topic.")
  @Nullable Integer partition;

  @Option(
      names = "--max-rate",
      paramLabel = "RATE",
      defaultValue = "100MB/s",
      converter = SizeConverter.class,
      description = "The maximum read rate of all brokers together. Default: ${DEFAULT-VALUE}.")
  double bytesPerSecond;

  @Override
  public Integer call() throws CommandException, IOException, InterruptedException {
    for (String topic : topics) {
      Topics.requireName(topic);
    }
    if (partition != null && topics.size() != 1) {
      throw CommandException.usage("--partition needs exactly one topic");
    }
    if (bytesPerSecond <= 0) {
      throw CommandException.usage("--max-rate must be above 0, such as 20MB/s");
    }
    ClusterCalls calls = bootstrap.calls();
    Survey survey = WaitNotice.survey(calls);
    survey.requireSnapshots("verify");
    if (topics.isEmpty() && survey.hidesTopics()) {
      throw CommandException.failed(
          HiddenTopics.CAUSE + "; name the topics, or " + HiddenTopics.REMEDY);
    }
    List<TopicPartition> selected = select(calls, survey);
    ClusterVerification verification =
        new ClusterVerification(
            bootstrap.caller(), survey, selected, bytesPerSecond, System.err::println);
    List<PartitionVerdict> verdicts = verification.run();
    Report report =
        new Report(
            verdicts.stream().allMatch(one -> one.status() == Status.OK),
            verdicts.stream().mapToLong(PartitionVerdict::bytesRead).sum(),
            verdicts,
            survey.differences().stream()
                .filter(one -> one.state() == ReplicaDifference.State.REPAIRED)
                .filter(one -> selected.contains(new TopicPartition(one.topic(), one.partition())))
                .toList(),
            RemoteUsage.leadersIn(survey.snapshots()).stream()
                .filter(one ->
                    one.clientStartOffset() < one.logStartOffset()
                        && selected.contains(one.topicPartition()))
                .map(one ->
                    new History(
                        one.topic(),
                        one.partition(),
                        one.clientStartOffset(),
                        one.logStartOffset()))
                .toList());
    output.print(report, () -> printText(report));
    Set<String> denied = verification.deniedTopics();
    if (!denied.isEmpty()) {
      throw new TopicAuthorizationException(denied);
    }
    return report.ok() ? ExitCodes.OK : ExitCodes.FAILURE;
  }

  private List<TopicPartition> select(ClusterCalls calls, Survey survey)
      throws CommandException, IOException {
    for (String topic : topics) {
      Topics.requireSurveyed(calls, survey, topic);
    }
    List<TopicPartition> all =
        survey.partitions().keySet().stream()
            .filter(one -> topics.isEmpty() || topics.contains(one.topic()))
            .toList();
    return partition == null
        ? all
        : List.of(Topics.requirePartition(topics.get(0), partition, all.size()));
  }

  private static void printText(Report report) {
    TextTable table =
        new TextTable("PARTITION", "STATUS", "BROKERS", "OFFSETS", "COMPARED", "COMPACTED");
    TextTable problems = new TextTable("PARTITION", "PROBLEM", "BROKERS", "OFFSETS", "DETAIL");
    int empty = 0;
    for (PartitionVerdict one : report.partitions()) {
      String name = one.topic() + "-" + one.partition();
      if (one.status() == Status.OK && one.startOffset() >= one.endOffset()) {
        empty++;
        continue;
      }
      table.add(
          name,
          one.status(),
          Reassignments.text(one.brokers()),
          offsets(one.startOffset(), one.endOffset()),
          one.comparedOffsets(),
          one.compactedOffsets());
      for (PartitionVerdict.Problem problem : one.problems()) {
        problems.add(
            name,
            problem.status(),
            Reassignments.text(problem.brokers()),
            offsets(problem.startOffset(), problem.endOffset()),
            problem.detail());
      }
    }
    if (empty < report.partitions().size()) {
      table.print();
    }
    if (!report.ok()) {
      System.out.println();
      problems.print();
    }
    for (ReplicaDifference one : report.repaired()) {
      System.out.printf("%s-%d: %s%n", one.topic(), one.partition(), one.describe());
    }
    System.out.printf(
        "Partitions: %d, of which %d are empty and %d have problems. Read %s.%n",
        report.partitions().size(),
        empty,
        report.partitions().stream().filter(one -> one.status() != Status.OK).count(),
        Phrases.megabytes((double) report.bytesRead()));
    if (!report.unchecked().isEmpty()) {
      System.out.printf(
          "Not checked: the history that only the bucket has, in %s. A broker checks it whenever it is read, as by a first backup or 'tidemark consume --from-beginning'.%n",
          Phrases.firstAndCount(
              report.unchecked().stream()
                  .map(one ->
                      "%s-%d (offsets %s)"
                          .formatted(
                              one.topic(),
                              one.partition(),
                              offsets(one.startOffset(), one.endOffset())))
                  .toList()));
    }
    Set<Status> found =
        report.partitions().stream().map(PartitionVerdict::status).collect(Collectors.toSet());
    if (found.contains(Status.INCOMPLETE)) {
      System.out.println(
          "Some replicas could not be read; see 'tidemark doctor', then run this again.");
    }
    if (found.contains(Status.DAMAGED) || found.contains(Status.DIFFERENT)) {
      System.out.println(
          "Brokers repair damage from another replica unless their scrubber is off; run this again. If a problem persists, see docs/troubleshoot/partitions.md#when-a-replica-is-damaged and #when-replicas-differ.");
    }
  }

  private static String offsets(long start, long endExclusive) {
    return start >= endExclusive ? "" : start + " to " + (endExclusive - 1);
  }
}
