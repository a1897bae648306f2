package dev.tidemark.cli.remote;

import dev.tidemark.cli.common.BootstrapOptions;
import dev.tidemark.cli.common.CommandException;
import dev.tidemark.cli.common.ExitCodes;
import dev.tidemark.cli.common.OutputOptions;
import dev.tidemark.cli.common.TextTable;
import dev.tidemark.cli.common.WaitNotice;
import dev.tidemark.metadata.RemoteKeys;
import dev.tidemark.server.diagnosis.Phrases;
import dev.tidemark.server.survey.Survey;
import java.io.IOException;
import java.util.concurrent.Callable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;

/** {@code tidemark remote status}. */
@Command(
    name = "status",
    description =
        "Shows how each broker finds the bucket, and where the records of tiered topics are.")
final class RemoteStatusCommand implements Callable<Integer> {
  @Mixin BootstrapOptions bootstrap = new BootstrapOptions();
  @Mixin OutputOptions output = new OutputOptions();

  @Override
  public Integer call() throws CommandException, IOException {
    Survey survey = WaitNotice.survey(bootstrap.calls());
    survey.requireSnapshots("remote status");
    RemoteReport report = RemoteReport.of(survey);
    output.print(report, () -> print(report));
    return ExitCodes.OK;
  }

  private static void print(RemoteReport report) {
    if (report.url().isEmpty()) {
      System.out.printf(
          "No bucket is named. To name one, run 'tidemark config set --cluster %s=s3://BUCKET/PREFIX'.%n",
          RemoteKeys.URL);
    } else {
      System.out.println(TextTable.escape("Bucket: " + report.url()));
    }
    System.out.println();
    TextTable brokers = new TextTable("BROKER", "STATE", "FOR", "CAUSE");
    report
        .brokers()
        .forEach(one ->
            brokers.add(
                one.id(), one.state(), Phrases.duration(one.forMs() / 1_000), one.detail()));
    brokers.print();
    System.out.println();
    TextTable topics = new TextTable("TOPIC", "LOCAL", "REMOTE", "TO-UPLOAD", "OVERDUE");
    report
        .topics()
        .forEach((name, usage) ->
            topics.add(
                name,
                Phrases.megabytes((double) usage.localBytes()),
                Phrases.megabytes((double) usage.remoteBytes()),
                Phrases.megabytes((double) usage.lagBytes()),
                usage.overdueMs() == 0 ? "" : Phrases.duration(usage.overdueMs() / 1_000)));
    if (!report.topics().isEmpty()) {
      topics.print();
    } else if (report.unknown().isEmpty()) {
      System.out.println("No topic has remote.storage.enable=true.");
    }
    report.printPartitions();
  }
}
