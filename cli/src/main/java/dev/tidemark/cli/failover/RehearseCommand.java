package dev.tidemark.cli.failover;

import dev.tidemark.cli.common.BootstrapOptions;
import dev.tidemark.cli.common.CommandException;
import dev.tidemark.cli.common.DurationConverter;
import dev.tidemark.cli.common.ExitCodes;
import dev.tidemark.cli.common.OutputOptions;
import dev.tidemark.cli.common.TextTable;
import dev.tidemark.cli.common.WaitNotice;
import dev.tidemark.server.survey.ClusterCalls;
import dev.tidemark.server.survey.LostTailCalls;
import dev.tidemark.server.survey.Survey;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Comparator;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Properties;
import java.util.concurrent.Callable;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;

/** {@code tidemark rehearse}. */
@Command(
    name = "rehearse",
    description = "Times a failover of a temporary topic under load, with acks=1 and acks=all.")
public final class RehearseCommand implements Callable<Integer> {
  @Mixin BootstrapOptions bootstrap = new BootstrapOptions();
  @Mixin OutputOptions output = new OutputOptions();

  @Option(
      names = "--broker",
      paramLabel = "ID",
      description = "The first leader of the temporary topic. Default: the lowest id.")
  @Nullable Integer broker;

  @Option(
      names = "--wait-for-kill",
      description =
          "Measure a crash: wait for you to kill that broker, instead of moving the leader.")
  boolean waitForKill;

  @Option(
      names = "--html",
      paramLabel = "FILE",
      description = "Also write the report as a page with a plot.")
  @Nullable Path html;

  @Option(
      names = "--rate",
      paramLabel = "N",
      description = "Records per second for each acks value, 10 to 50000. Default: 1000.")
  int rate = 1_000;

  @Option(
      names = "--duration",
      paramLabel = "DURATION",
      converter = DurationConverter.class,
      description = "How long the load runs before and after the failover. Default: 2s.")
  Duration duration = Duration.ofSeconds(2);

  @Option(
      names = "--timeout",
      paramLabel = "DURATION",
      converter = DurationConverter.class,
      description = "The timeout of each wait, including the wait for the kill. Default: 2m.")
  Duration timeout = Duration.ofMinutes(2);

  @Option(
      names = "--config",
      paramLabel = "KEY=VALUE",
      description = "A config of the temporary topic; may be repeated.")
  Map<String, String> configs = new LinkedHashMap<>();

  @Option(
      names = "--property",
      paramLabel = "KEY=VALUE",
      description = "A config of the producers and consumers; may be repeated.")
  Properties properties = new Properties();

  @Override
  public Integer call() throws CommandException, IOException, InterruptedException {
    validate();
    ClusterCalls calls = bootstrap.calls();
    Survey survey = WaitNotice.survey(calls);
    survey.requireSnapshots("rehearse");
    List<Integer> replicas = replicas(survey);
    calls.prefer(survey.broker(replicas.get(1)));
    var options =
        new Rehearsal.Options(
            replicas,
            waitForKill,
            rate,
            duration,
            timeout,
            configs,
            bootstrap.clientProperties(properties));
    RehearsalReport report =
        new Rehearsal(
                calls,
                options,
                current ->
                    new LostTailCalls(calls.caller())
                        .listAll(current, System.err::println)
                        .values(),
                System.err::println)
            .run();
    output.print(
        report,
        () -> {
          TextTable table = new TextTable(RehearsalReport.Result.COLUMNS.toArray(String[]::new));
          report.results().forEach(result -> table.add(result.cells().toArray()));
          table.print();
          System.out.println(report.summary());
          System.out.println(report.verdict().text());
        });
    if (html != null) {
      Files.writeString(html, RehearsalPage.render(report));
    }
    if (!report.verdict().passed()) {
      throw CommandException.failed(
          "acks=all lost acknowledged records; keep the brokers' logs, and run 'tidemark doctor'");
    }
    return ExitCodes.OK;
  }

  private void validate() throws CommandException {
    if (rate < 10 || rate > 50_000) {
      throw CommandException.usage("--rate must be from 10 to 50000, not " + rate);
    }
    if (duration.toMillis() < 100 || duration.toSeconds() > 600) {
      throw CommandException.usage("--duration must be from 100ms to 10m");
    }
    if (timeout.toSeconds() < 1 || timeout.toSeconds() > 3_600) {
      throw CommandException.usage("--timeout must be from 1s to 1h");
    }
    if (html != null
        && (Files.isDirectory(html)
            || !Files.isWritable(
                Files.exists(html) ? html : html.toAbsolutePath().resolveSibling(".")))) {
      throw CommandException.usage(
          "--html " + html + " cannot be written; name a file in an existing, writable directory");
    }
  }

  private List<Integer> replicas(Survey survey) throws CommandException {
    if (broker != null && !survey.isServing(survey.broker(broker).id())) {
      throw CommandException.failed(
          "broker " + broker + " is not serving; start it or choose another");
    }
    List<Integer> replicas =
        survey.reports().keySet().stream()
            .filter(survey::isServing)
            .sorted(Comparator.comparing(id -> !id.equals(broker)))
            .limit(3)
            .toList();
    if (replicas.size() < 2) {
      throw CommandException.failed(
          "a failover needs at least two serving brokers; try 'tidemark dev --brokers 3'");
    }
    List<String> blockers =
        waitForKill ? FailoverPlan.ofBroker(survey, replicas.get(0), null).blockers() : List.of();
    if (!blockers.isEmpty()) {
      throw CommandException.failed(
          "killing broker %d would cause an outage: %s See 'tidemark failover --broker %d --dry-run'"
              .formatted(replicas.get(0), blockers.get(0), replicas.get(0)));
    }
    return replicas;
  }
}
