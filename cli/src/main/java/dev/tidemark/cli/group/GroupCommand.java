package dev.tidemark.cli.group;

import picocli.CommandLine;
import picocli.CommandLine.Command;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Spec;

/** {@code tidemark group}. */
@Command(
    name = "group",
    description =
        "Lists, describes and deletes consumer, share and Streams groups, and resets their offsets.",
    subcommands = {
      GroupListCommand.class,
      GroupDescribeCommand.class,
      GroupResetCommand.class,
      GroupDeleteCommand.class
    })
public final class GroupCommand implements Runnable {
  @Spec CommandSpec spec = CommandSpec.create();

  @Override
  public void run() {
    throw new CommandLine.ParameterException(
        spec.commandLine(), "a subcommand is missing: list, describe, reset-offsets or delete");
  }
}
