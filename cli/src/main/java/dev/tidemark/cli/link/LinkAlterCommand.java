package dev.tidemark.cli.link;

import dev.tidemark.cli.common.CommandException;
import java.io.IOException;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;

/** {@code tidemark link alter}. */
@Command(
    name = "alter",
    description =
        "Changes a link's patterns or rate. Existing mirrors go on even if their names no longer match.")
final class LinkAlterCommand extends ChangeCommand {
  @Mixin LinkOptions options = new LinkOptions();

  @Override
  protected void validateArguments() throws CommandException {
    if (options.configs(name).isEmpty()) {
      throw CommandException.usage(
          "nothing to change; give --topics, --groups, --rate or --sync-interval");
    }
  }

  @Override
  void change(Site local, Changes changes)
      throws CommandException, IOException, InterruptedException {
    LinkOptions.store(
        local, options.configs(local.link(name).name()), "alter the link " + name, changes);
  }
}
