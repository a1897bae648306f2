package dev.tidemark.cli.remote;

import picocli.CommandLine;
import picocli.CommandLine.Command;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Spec;

/** {@code tidemark remote}. */
@Command(
    name = "remote",
    description = "Shows the state of tiered storage, and claims its bucket after a recovery.",
    subcommands = {RemoteStatusCommand.class, RemoteClaimCommand.class})
public final class RemoteCommand implements Runnable {
  @Spec CommandSpec spec = CommandSpec.create();

  @Override
  public void run() {
    throw new CommandLine.ParameterException(
        spec.commandLine(), "a subcommand is missing: status or claim");
  }
}
