package dev.tidemark.cli.failover;

import static java.util.Objects.requireNonNull;

import dev.tidemark.cli.common.BootstrapOptions;
import dev.tidemark.cli.common.CommandException;
import dev.tidemark.cli.common.DurationConverter;
import dev.tidemark.cli.common.ExitCodes;
import dev.tidemark.cli.common.OutputOptions;
import dev.tidemark.cli.common.SilentReplicaWarning;
import dev.tidemark.cli.common.WaitNotice;
import dev.tidemark.cli.failover.MoveProgress.Outcome;
import dev.tidemark.replica.losttail.LostTailEntry;
import dev.tidemark.server.survey.ClusterCalls;
import dev.tidemark.server.survey.HiddenTopics;
import dev.tidemark.server.survey.LostTailCalls;
import dev.tidemark.server.survey.Survey;
import java.io.IOException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.concurrent.Callable;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import org.apache.kafka.common.TopicPartition;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;

/** {@code tidemark failover}. */
@Command(
    name = "failover",
    description = "Moves leadership to the most caught-up in-sync replica, and times each step.")
public final class FailoverCommand implements Callable<Integer> {
  private static final Pattern PARTITION = Pattern.compile("(.+)-(\\d{1,9})");

  @Mixin BootstrapOptions bootstrap = new BootstrapOptions();
  @Mixin OutputOptions output = new OutputOptions();

  @Option(
      names = "--broker",
      paramLabel = "ID",
      description =
          "Move all partitions that this broker leads. Exits with 0 only if the broker can then be stopped.")
  @Nullable Integer broker;

  @Option(
      names = "--partition",
      paramLabel = "TOPIC-N",
      description = "Move one partition, such as orders-0.")
  @Nullable String partition;

  @Option(names = "--to", paramLabel = "ID", description = "Promote this broker.")
  @Nullable Integer to;

  @Option(names = "--dry-run", description = "Show the plan, and change nothing.")
  boolean dryRun;

  @Option(
      names = "--unclean",
      description = "For a --partition without a leader: accept the loss of committed records.")
  boolean unclean;

  @Option(
      names = "--make-preferred",
      description = "Make the new leaders the preferred ones, so that rebalancing keeps them.")
  boolean makePreferred;

  @Option(
      names = "--wait-for-rejoin",
      description = "Wait for the old leader even if it is down, to get the exact lost tail.")
  boolean waitForRejoin;

  @Option(
      names = "--timeout",
      paramLabel = "DURATION",
      converter = DurationConverter.class,
      description = "How long to wait for all steps. Default: 60s.")
  Duration timeout = Duration.ofSeconds(60);

  @Override
  public Integer call() throws CommandException, IOException, InterruptedException {
    validate();
    TopicPartition only = partition == null ? null : parse(partition);
    ClusterCalls calls = bootstrap.calls();
    Survey survey = WaitNotice.survey(calls);
    survey.requireSnapshots("failover");
    if (only != null && !survey.partitions().containsKey(only)) {
      HiddenTopics.requireDescribeAllowed(calls, only.topic());
    }
    Integer target = to == null ? null : survey.broker(to).id();
    FailoverPlan plan =
        only == null
            ? FailoverPlan.ofBroker(survey, requireNonNull(broker), target)
            : FailoverPlan.ofPartition(survey, only, target);
    if (output.format == OutputOptions.Format.TEXT) {
      FailoverReport.printCandidates(plan.candidates());
      for (FailoverPlan.Move move : plan.moves()) {
        if (move.isUnclean()) {
          SilentReplicaWarning.of(
                  move.partition(), move.before().replicas(), survey.reports().keySet())
              .ifPresent(System.out::println);
        }
      }
    }
    List<String> blockers = new ArrayList<>(plan.blockers());
    boolean needsConsent = !plan.candidates().isEmpty() && !unclean;
    if (needsConsent) {
      blockers.add(
          only
              + " has no leader. Start its other brokers to lose nothing, or accept the loss with --unclean.");
    }
    FailoverReport report =
        dryRun || needsConsent || plan.moves().isEmpty()
            ? new FailoverReport(
                false,
                blockers.isEmpty(),
                plan.moves().stream().map(Outcome::planned).toList(),
                plan.candidates(),
                Map.of(),
                blockers)
            : execute(calls, survey, plan);
    output.print(report, () -> report.print(broker));
    return report.ok() ? ExitCodes.OK : ExitCodes.FAILURE;
  }

  private void validate() throws CommandException {
    if ((broker == null) == (partition == null)) {
      throw CommandException.usage("give either --broker ID or --partition TOPIC-N");
    }
    if (unclean && (partition == null || makePreferred)) {
      throw CommandException.usage(
          "--unclean needs --partition, and cannot be combined with --make-preferred");
    }
    if (to != null && to.equals(broker)) {
      throw CommandException.usage("--to must differ from --broker");
    }
    if (timeout.toSeconds() < 1) {
      throw CommandException.usage("--timeout must be at least 1s");
    }
  }

  private static TopicPartition parse(String text) throws CommandException {
    Matcher parts = PARTITION.matcher(text);
    if (!parts.matches()) {
      throw CommandException.usage("--partition " + text + " is not TOPIC-N, such as orders-0");
    }
    return new TopicPartition(parts.group(1), Integer.parseInt(parts.group(2)));
  }

  private FailoverReport execute(ClusterCalls calls, Survey before, FailoverPlan plan)
      throws IOException, InterruptedException {
    Failover failover = new Failover(calls, before, plan.moves(), timeout, System.err::println);
    failover.promote(makePreferred);
    if (waitForRejoin) {
      failover.awaitRejoin();
    }
    Survey after = Survey.take(calls);
    List<String> blockers = new ArrayList<>();
    failover.outcomes().stream()
        .filter(one -> one.error() != null)
        .forEach(one -> blockers.add(one.partition() + ": " + one.error()));
    if (broker != null) {
      // Check the blockers again, since another broker may have failed during the failover.
      blockers.addAll(FailoverPlan.ofBroker(after, broker, to).blockers());
    }
    Map<TopicPartition, Integer> oldEpochs =
        plan.moves().stream()
            .collect(
                Collectors.toMap(
                    FailoverPlan.Move::partition, move -> move.before().leaderEpoch()));
    Map<String, LostTailEntry> tails =
        new LostTailCalls(calls.caller()).listAll(after, System.err::println);
    tails
        .values()
        .removeIf(tail ->
            tail.leaderEpoch()
                <= oldEpochs.getOrDefault(
                    new TopicPartition(tail.topic(), tail.partition()), Integer.MAX_VALUE));
    return new FailoverReport(
        true, blockers.isEmpty(), failover.outcomes(), plan.candidates(), tails, blockers);
  }
}
