package dev.tidemark.cli.link;

import dev.tidemark.cli.common.AdminCommand;
import dev.tidemark.cli.common.CommandException;
import dev.tidemark.cli.common.OutputOptions;
import dev.tidemark.server.link.AdminPool;
import dev.tidemark.server.link.TopicSync;
import java.io.IOException;
import java.util.LinkedHashMap;
import java.util.Map;
import java.util.Properties;
import org.apache.kafka.clients.admin.Admin;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

/** A command that changes a link or its topics. Each can be run again after a failure. */
abstract class ChangeCommand extends AdminCommand {
  @Parameters(index = "0", paramLabel = "LINK", description = "The link's name.")
  String name = "";

  @Option(names = "--dry-run", description = "Check and print the changes, but make none.")
  boolean dryRun;

  @Mixin OutputOptions output = new OutputOptions();

  /** Further fields of the JSON output. */
  final Map<String, Object> results = new LinkedHashMap<>();

  @Override
  protected boolean needsController() {
    return true;
  }

  @Override
  protected final void run(Admin admin) throws CommandException, IOException, InterruptedException {
    Changes changes = new Changes(dryRun, output.format == OutputOptions.Format.TEXT);
    Properties properties = bootstrap.clientProperties();
    try (var clients = new AdminPool(admin, () -> Admin.create(properties))) {
      change(new Site(TopicSync.LOCAL, clients, bootstrap.calls()), changes);
    }
    Map<String, Object> document = changes.document();
    document.putAll(results);
    output.print(
        document,
        () -> {
          if (changes.isEmpty() && !changes.hasDifferences()) {
            System.out.println("Nothing to change.");
          }
        });
    changes.requireNoDifference();
  }

  abstract void change(Site local, Changes changes)
      throws CommandException, IOException, InterruptedException;

  boolean printsText() {
    return output.format == OutputOptions.Format.TEXT;
  }
}
