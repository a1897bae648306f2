package dev.tidemark.cli.health;

import static java.util.Objects.requireNonNull;

import dev.tidemark.cli.cluster.Topics;
import dev.tidemark.cli.common.BootstrapOptions;
import dev.tidemark.cli.common.CommandException;
import dev.tidemark.cli.common.DurationConverter;
import dev.tidemark.cli.common.ExitCodes;
import dev.tidemark.cli.common.OutputOptions;
import dev.tidemark.cli.common.SizeConverter;
import dev.tidemark.cli.common.TextTable;
import dev.tidemark.cli.common.WaitNotice;
import dev.tidemark.server.contract.PartitionFacts;
import dev.tidemark.server.diagnosis.Phrases;
import dev.tidemark.server.survey.ClusterCalls;
import dev.tidemark.server.survey.HiddenTopics;
import dev.tidemark.server.survey.Survey;
import java.io.IOException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.concurrent.Callable;
import java.util.function.Predicate;
import org.apache.kafka.common.Node;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;

/** {@code tidemark catch-up}. */
@Command(
    name = "catch-up",
    description = "Predicts how long followers need to catch up, from live or given rates.")
public final class CatchUpCommand implements Callable<Integer> {
  record Report(List<CatchUp> followers, List<String> unknown) {}

  /** {@code missesFollowers} if what the report leaves out may have followers. */
  private record Outcome(Report report, boolean missesFollowers) {
    boolean measuredNothing() {
      return missesFollowers && report.followers().isEmpty();
    }
  }

  @Mixin BootstrapOptions bootstrap = new BootstrapOptions();
  @Mixin OutputOptions output = new OutputOptions();

  @Option(
      names = "--write-rate",
      paramLabel = "MB/s",
      converter = SizeConverter.class,
      description = "Calculate without a cluster; needs --apply-rate, and --outage or --backlog.")
  @Nullable Double writeRate;

  @Option(
      names = "--apply-rate",
      paramLabel = "MB/s",
      converter = SizeConverter.class,
      description = "How fast a follower replicates. Default: measured.")
  @Nullable Double applyRate;

  @Option(
      names = "--backlog",
      paramLabel = "MB",
      converter = SizeConverter.class,
      description = "The follower's backlog; needs --write-rate.")
  @Nullable Double backlog;

  @Option(
      names = "--outage",
      paramLabel = "DURATION",
      converter = DurationConverter.class,
      description = "Predict for a broker that is down this long, such as 1h.")
  @Nullable Duration outage;

  @Option(
      names = "--sample",
      paramLabel = "DURATION",
      converter = DurationConverter.class,
      description = "How long to measure live rates. Default: 5s.")
  Duration sample = Duration.ofSeconds(5);

  @Option(names = "--broker", paramLabel = "ID", description = "Only this follower.")
  @Nullable Integer broker;

  @Option(names = "--topic", paramLabel = "NAME", description = "Only this topic.")
  @Nullable String topic;

  @Override
  public Integer call() throws CommandException, IOException, InterruptedException {
    Outcome outcome = writeRate == null ? measure() : new Outcome(calculate(writeRate), false);
    output.print(outcome.report(), () -> print(outcome));
    if (outcome.measuredNothing()) {
      // A script would take an empty list for followers that have all caught up.
      throw CommandException.failed("no follower could be measured; see 'tidemark doctor'");
    }
    return ExitCodes.OK;
  }

  private Report calculate(double givenWriteRate) throws CommandException {
    if (applyRate == null || (outage == null) == (backlog == null)) {
      throw CommandException.usage(
          "--write-rate needs --apply-rate, and either --outage or --backlog");
    }
    if (broker != null || topic != null) {
      throw CommandException.usage(
          "--broker and --topic select live rates; remove them or --write-rate");
    }
    double bytes =
        outage == null ? requireNonNull(backlog) : givenWriteRate * outage.toMillis() / 1e3;
    return new Report(
        List.of(CatchUp.of(null, bytes, givenWriteRate, applyRate, "given")), List.of());
  }

  private Outcome measure() throws CommandException, IOException, InterruptedException {
    if (backlog != null) {
      throw CommandException.usage("--backlog needs --write-rate and --apply-rate");
    }
    if (sample.toMillis() < 100 || sample.toSeconds() > 600) {
      throw CommandException.usage("--sample must be from 100ms to 10m");
    }
    ClusterCalls calls = bootstrap.calls();
    Survey first = WaitNotice.survey(calls);
    first.requireSnapshots("catch-up without --write-rate");
    Node only = broker == null ? null : first.broker(broker);
    if (topic != null) {
      Topics.requireSurveyed(calls, first, topic);
    }
    System.err.println("Measuring for " + Phrases.number(sample.toMillis() / 1e3) + " s...");
    Thread.sleep(sample.toMillis());
    Survey last = Survey.take(calls);
    Predicate<String> selected = name -> topic == null || topic.equals(name);
    ApplyCapacity capacity = new ApplyCapacity(bootstrap.caller(), last);
    List<CatchUp> followers = new ArrayList<>();
    for (FollowerLoad load : FollowerLoad.between(first, last, selected)) {
      if (only == null || only.id() == load.broker()) {
        followers.add(
            outage == null ? load.now(applyRate) : load.after(outage, applyRate, capacity));
      }
    }
    List<PartitionFacts> missing =
        last.partitions().entrySet().stream()
            .filter(one -> selected.test(one.getKey().topic()) && !last.isServed(one.getKey()))
            .map(Map.Entry::getValue)
            .toList();
    List<String> unknown = new ArrayList<>();
    if (!missing.isEmpty()) {
      unknown.add(
          "Partitions left out for lack of a responsive leader: "
              + missing.size()
              + ". See 'tidemark doctor'.");
    }
    boolean hidesTopics = topic == null && last.hidesTopics();
    if (hidesTopics) {
      unknown.add(HiddenTopics.CAUSE + "; they are left out.");
    }
    return new Outcome(
        new Report(followers, unknown),
        missing.stream().anyMatch(this::hasSelectedFollower)
            || (hidesTopics && last.brokers().size() > 1));
  }

  private boolean hasSelectedFollower(PartitionFacts partition) {
    return partition.replicas().size() > 1
        && (broker == null || partition.replicas().contains(broker));
  }

  private static void print(Outcome outcome) {
    Report report = outcome.report();
    TextTable table =
        new TextTable("BROKER", "BACKLOG", "WRITE-RATE", "APPLY-RATE", "CATCH-UP", "BASIS");
    for (CatchUp one : report.followers()) {
      table.add(
          one.broker(),
          Phrases.megabytes(one.backlogBytes()),
          Phrases.megabytes(one.writeBytesPerSecond()) + "/s",
          Phrases.megabytes(one.applyBytesPerSecond()) + "/s",
          one.seconds() == null ? "never" : Phrases.number(one.seconds()) + " s",
          one.basis());
    }
    if (!report.followers().isEmpty()) {
      table.print();
    } else if (!outcome.measuredNothing()) {
      System.out.println("There are no followers to measure.");
    }
    report.unknown().forEach(System.out::println);
  }
}
