package dev.tidemark.cli.link;

import dev.tidemark.cli.common.AdminCommand;
import dev.tidemark.cli.common.CommandException;
import dev.tidemark.cli.common.OutputOptions;
import dev.tidemark.cli.common.TextTable;
import dev.tidemark.metadata.LinkConfig;
import dev.tidemark.server.diagnosis.Phrases;
import dev.tidemark.server.link.TopicSync;
import java.io.IOException;
import java.util.Collection;
import java.util.Map;
import org.apache.kafka.clients.admin.Admin;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;

/** {@code tidemark link list}. */
@Command(name = "list", description = "Lists the links.")
final class LinkListCommand extends AdminCommand {
  @Mixin OutputOptions output = new OutputOptions();

  @Override
  protected void run(Admin admin) throws CommandException, IOException, InterruptedException {
    Collection<LinkConfig> links =
        new Site(TopicSync.LOCAL, admin, bootstrap.calls()).links().values();
    output.print(Map.of("links", links), () -> print(links));
  }

  static void print(Collection<LinkConfig> links) {
    TextTable table = new TextTable("LINK", "SOURCE", "TOPICS", "GROUPS", "RATE");
    links.forEach(
        link -> table.add(link.name(), link.clusterId(), link.topics(), link.groups(), rate(link)));
    table.print();
  }

  private static String rate(LinkConfig link) {
    if (link.bytesPerSecond() == 0) {
      return "paused";
    }
    return link.bytesPerSecond() == Long.MAX_VALUE
        ? "unlimited"
        : Phrases.megabytes((double) link.bytesPerSecond()) + "/s";
  }
}
