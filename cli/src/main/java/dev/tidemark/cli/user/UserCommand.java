package dev.tidemark.cli.user;

import picocli.CommandLine;
import picocli.CommandLine.Command;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Spec;

/** {@code tidemark user}. */
@Command(
    name = "user",
    description = "Lists SCRAM users, sets their passwords and deletes them.",
    subcommands = {UserListCommand.class, UserSetCommand.class, UserDeleteCommand.class})
public final class UserCommand implements Runnable {
  @Spec CommandSpec spec = CommandSpec.create();

  @Override
  public void run() {
    throw new CommandLine.ParameterException(
        spec.commandLine(), "a subcommand is missing: list, set or delete");
  }
}
