package dev.tidemark.cli.link;

import dev.tidemark.cli.common.AdminCommand;
import dev.tidemark.cli.common.CommandException;
import dev.tidemark.cli.common.DurationConverter;
import dev.tidemark.cli.common.OutputOptions;
import dev.tidemark.cli.common.Polling;
import dev.tidemark.cli.common.TextTable;
import dev.tidemark.metadata.LinkConfig;
import dev.tidemark.server.diagnosis.Phrases;
import dev.tidemark.server.link.LeaderReports;
import dev.tidemark.server.link.TopicFacts;
import dev.tidemark.server.link.TopicSync;
import dev.tidemark.server.survey.LagTrend;
import dev.tidemark.server.survey.LinkState;
import java.io.IOException;
import java.time.Duration;
import java.util.List;
import java.util.Objects;
import java.util.stream.Stream;
import org.apache.kafka.clients.admin.Admin;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

/** {@code tidemark link describe}. */
@Command(
    name = "describe",
    description = "Shows each mirror's state and lag, and predicts when the link catches up.")
final class LinkDescribeCommand extends AdminCommand {
  private static final long SAMPLE_MS = 2_000;

  @Parameters(paramLabel = "LINK", description = "The link's name.")
  String name = "";

  @Option(
      names = "--wait",
      paramLabel = "DURATION",
      converter = DurationConverter.class,
      description = "Wait up to this long until every mirror has caught up; fail if one has not.")
  @Nullable Duration wait;

  @Mixin OutputOptions output = new OutputOptions();

  private final LagTrend trend = new LagTrend();

  @Override
  protected void run(Admin admin) throws CommandException, IOException, InterruptedException {
    Site local = new Site(TopicSync.LOCAL, admin, bootstrap.calls());
    LinkConfig link = local.link(name);
    try {
      if (wait != null) {
        new Polling(wait)
            .until(() -> {
              LinkState state = sample(local, link);
              return state.caughtUp() ? null : state.progress();
            });
      }
    } finally {
      LinkState state = sample(local, link);
      if (wait == null && !state.caughtUp() && state.lagOffsets() > 0) {
        Thread.sleep(SAMPLE_MS);
        state = sample(local, link);
      }
      print(state);
    }
  }

  private LinkState sample(Site local, LinkConfig link) throws IOException, InterruptedException {
    List<TopicFacts> topics = local.topicsOf(name);
    LeaderReports reports = local.reports(topics);
    List<LinkState.Topic> mirrors =
        topics.stream()
            .map(one -> new LinkState.Topic(one.name(), one.partitions(), one.link()))
            .toList();
    LinkState state = LinkState.of(link, mirrors, reports.leaders(), reports.sync(name));
    return trend.add(state, reports.askedAtMs());
  }

  private void print(LinkState state) {
    output.print(
        state,
        () -> {
          LinkListCommand.print(List.of(state.link()));
          System.out.println();
          TextTable table =
              new TextTable(
                  "TOPIC", "PARTITION", "STATE", "END", "SOURCE END", "LAG", "LAG SECONDS");
          for (LinkState.Partition one : state.partitions()) {
            table.add(
                one.topic(),
                one.partition(),
                one.state(),
                one.highWatermark(),
                one.sourceHighWatermark(),
                one.lagOffsets(),
                seconds(one.lagMs()));
          }
          table.print();
          System.out.println();
          System.out.println("Progress: " + TextTable.escape(state.progress()) + ".");
          if (!state.link().groups().isEmpty()) {
            String age = seconds(state.offsetsAgeMs());
            System.out.println(
                "Group offsets: "
                    + (age == null
                        ? "none copied. They wait for the mirrors' records, and the link sees only groups that its user may describe."
                        : "as of " + age + " s ago."));
            System.out.println("Share groups: not copied; see docs/run/links.md.");
          }
          Stream.concat(
                  state.partitions().stream()
                      .map(LinkState.Partition::problem)
                      .filter(Objects::nonNull),
                  state.problems().stream())
              .distinct()
              .forEach(problem -> System.out.println("Problem: " + TextTable.escape(problem)));
        });
  }

  private static @Nullable String seconds(@Nullable Long ms) {
    return ms == null ? null : Phrases.number(ms / 1000.0);
  }
}
