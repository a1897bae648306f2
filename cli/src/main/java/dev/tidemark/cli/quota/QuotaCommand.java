package dev.tidemark.cli.quota;

import picocli.CommandLine;
import picocli.CommandLine.Command;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Spec;

/** {@code tidemark quota}. */
@Command(
    name = "quota",
    description = "Lists, sets and removes quotas of users and client ids.",
    subcommands = {QuotaListCommand.class, QuotaSetCommand.class, QuotaUnsetCommand.class})
public final class QuotaCommand implements Runnable {
  @Spec CommandSpec spec = CommandSpec.create();

  @Override
  public void run() {
    throw new CommandLine.ParameterException(
        spec.commandLine(), "a subcommand is missing: list, set or unset");
  }
}
