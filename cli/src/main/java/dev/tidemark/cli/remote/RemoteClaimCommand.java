package dev.tidemark.cli.remote;

import dev.tidemark.cli.common.AdminCommand;
import dev.tidemark.cli.common.CommandException;
import dev.tidemark.cli.common.DurationConverter;
import dev.tidemark.cli.common.OutputOptions;
import dev.tidemark.cli.common.Polling;
import dev.tidemark.cli.common.TextTable;
import dev.tidemark.cli.common.WaitNotice;
import dev.tidemark.metadata.RemoteKeys;
import dev.tidemark.monitor.RemoteUsage;
import dev.tidemark.monitor.ReplicaStatus;
import dev.tidemark.monitor.ReplicationSnapshot;
import dev.tidemark.monitor.SnapshotQuery;
import dev.tidemark.server.diagnosis.Phrases;
import dev.tidemark.server.link.LeaderReports;
import dev.tidemark.server.survey.ClusterCalls;
import dev.tidemark.server.survey.HiddenTopics;
import dev.tidemark.server.survey.Survey;
import dev.tidemark.tier.BucketStatus;
import dev.tidemark.tier.RemoteStatus;
import java.io.IOException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.admin.AlterConfigOp;
import org.apache.kafka.clients.admin.ConfigEntry;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.Uuid;
import org.apache.kafka.common.config.ConfigResource;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;

/** {@code tidemark remote claim}. */
@Command(
    name = "claim",
    description = {
      "Makes this cluster the owner of its bucket, after an offline restore or a quorum recovery. It then uploads and deletes objects again.",
      "Do not run it in a rehearsal: it takes the bucket as soon as the original cluster has not used it for three minutes."
    })
final class RemoteClaimCommand extends AdminCommand {
  /** Each attempt is a change of the metadata. */
  private static final long ATTEMPT_INTERVAL_MS = 10_000;

  @Mixin OutputOptions output = new OutputOptions();

  @Option(
      names = "--timeout",
      paramLabel = "DURATION",
      defaultValue = "5m",
      converter = DurationConverter.class,
      description =
          "How long to wait for the original to fall silent, and then for the partitions. Default: ${DEFAULT-VALUE}.")
  Duration timeout = Duration.ZERO;

  private String claim = "";
  private long claimedMs;
  private @Nullable String failure;

  @Override
  protected boolean needsController() {
    return true;
  }

  @Override
  protected boolean showsProgress() {
    return true;
  }

  @Override
  protected void run(Admin admin) throws CommandException, IOException, InterruptedException {
    ClusterCalls calls = bootstrap.calls();
    Survey before = WaitNotice.survey(calls);
    before.requireSnapshots("remote claim");
    String url = RemoteReport.urlOf(before);
    if (url.isEmpty()) {
      throw CommandException.failed(
          "no bucket is named; run 'tidemark config set --cluster %s=s3://BUCKET/PREFIX' first"
              .formatted(RemoteKeys.URL));
    }
    if (before.hidesTopics()) {
      throw CommandException.failed(
          HiddenTopics.CAUSE + ", so their losses would go unnoticed; " + HiddenTopics.REMEDY);
    }
    Polling polling = new Polling(timeout);
    request(admin);
    polling.until(() -> missingOwnership(admin, calls));
    System.err.println("The claim has succeeded.");
    polling.restart();
    polling.until(() -> missingPartitions(Survey.take(calls)));
    RemoteReport report = RemoteReport.of(Survey.take(calls));
    output.print(report, () -> print(report));
    if (!report.problems().isEmpty()) {
      throw CommandException.failed("some partitions have problems; see 'tidemark doctor'");
    }
  }

  private void request(Admin admin) throws CommandException, InterruptedException {
    claim = Uuid.randomUuid().toString();
    claimedMs = LeaderReports.nowMs();
    var change =
        new AlterConfigOp(new ConfigEntry(RemoteKeys.CLAIM, claim), AlterConfigOp.OpType.SET);
    await(
        admin
            .incrementalAlterConfigs(
                Map.of(new ConfigResource(ConfigResource.Type.BROKER, ""), List.of(change)))
            .all());
  }

  /** A broker tries each request once, so that no claim stays open after this command has ended. */
  private @Nullable String missingOwnership(Admin admin, ClusterCalls calls)
      throws CommandException, IOException, InterruptedException {
    List<BucketStatus> buckets = bucketsIn(Survey.take(calls, SnapshotQuery.TROUBLED));
    if (buckets.isEmpty() || !buckets.stream().allMatch(one -> one.lastClaim().equals(claim))) {
      return buckets.stream()
          .filter(one -> one.state() == BucketStatus.State.UNAVAILABLE)
          .map(one -> clause(one.detail()))
          .findFirst()
          .orElse(failure != null ? failure : "the brokers have not handled the claim");
    }
    if (buckets.get(0).claimFailure().isEmpty()) {
      return null;
    }
    failure = clause(buckets.get(0).claimFailure());
    if (LeaderReports.nowMs() - claimedMs >= ATTEMPT_INTERVAL_MS) {
      request(admin);
    }
    return failure;
  }

  private static List<BucketStatus> bucketsIn(Survey survey) {
    return survey.snapshots().stream()
        .map(ReplicationSnapshot::bucket)
        .filter(Objects::nonNull)
        .toList();
  }

  /** Losses are known only once each leader has compared its history with the bucket. */
  private static @Nullable String missingPartitions(Survey survey) {
    List<TopicPartition> waiting = new ArrayList<>(RemoteReport.unreported(survey));
    for (ReplicaStatus leader : RemoteUsage.leadersIn(survey.snapshots())) {
      RemoteStatus remote = Objects.requireNonNull(leader.remote());
      if (remote.outdated() && remote.problem() == null) {
        waiting.add(leader.topicPartition());
      }
    }
    return waiting.isEmpty()
        ? null
        : "the bucket is claimed, but no leader has checked the history of %s; see 'tidemark remote status'"
            .formatted(Phrases.firstAndCount(waiting));
  }

  private static String clause(String sentence) {
    return sentence.replaceFirst("\\.$", "");
  }

  private static void print(RemoteReport report) {
    System.out.println(TextTable.escape("This cluster owns " + report.url() + "."));
    report.printPartitions();
    if (report.losses().isEmpty() && report.problems().isEmpty()) {
      System.out.println("No history was lost.");
    }
  }
}
