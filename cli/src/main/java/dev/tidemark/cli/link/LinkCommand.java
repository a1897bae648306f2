package dev.tidemark.cli.link;

import picocli.CommandLine;
import picocli.CommandLine.Command;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Spec;

/** {@code tidemark link}. */
@Command(
    name = "link",
    description = "Makes this cluster follow another, and moves the writers between them.",
    subcommands = {
      LinkCheckCommand.class,
      LinkCreateCommand.class,
      LinkAlterCommand.class,
      LinkListCommand.class,
      LinkDescribeCommand.class,
      LinkDeleteCommand.class,
      PromoteCommand.class,
      FenceSourceCommand.Fence.class,
      FenceSourceCommand.Unfence.class,
      ReverseCommand.class,
      SyncOffsetsCommand.class,
      SyncAclsCommand.class,
      CopyBackCommand.class
    })
public final class LinkCommand implements Runnable {
  @Spec CommandSpec spec = CommandSpec.create();

  @Override
  public void run() {
    throw new CommandLine.ParameterException(
        spec.commandLine(),
        "a subcommand is missing: " + String.join(", ", spec.subcommands().keySet()));
  }
}
