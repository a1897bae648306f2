package dev.tidemark.cli.losttail;

import picocli.CommandLine;
import picocli.CommandLine.Command;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Spec;

/** {@code tidemark lost-tail}. */
@Command(
    name = "lost-tail",
    description =
        "Lists, shows, replays and drops lost tails: records that were lost in a failover.",
    subcommands = {
      LostTailListCommand.class,
      LostTailShowCommand.class,
      LostTailReplayCommand.class,
      LostTailDropCommand.class
    })
public final class LostTailCommand implements Runnable {
  @Spec CommandSpec spec = CommandSpec.create();

  @Override
  public void run() {
    throw new CommandLine.ParameterException(
        spec.commandLine(), "a subcommand is missing: list, show, replay or drop");
  }
}
