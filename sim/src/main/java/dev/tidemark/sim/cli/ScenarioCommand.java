package dev.tidemark.sim.cli;

import static java.nio.charset.StandardCharsets.UTF_8;

import java.io.PrintWriter;
import java.util.logging.Level;
import java.util.logging.LogManager;
import java.util.logging.Logger;
import picocli.CommandLine;
import picocli.CommandLine.Command;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Option;
import picocli.CommandLine.Spec;

/** {@code tidemark scenario}: runs scripted failover scenarios. */
@Command(
    name = "tidemark scenario",
    description =
        "Runs replication scenarios on the real broker code, in virtual time; docs/develop/scenarios.md explains how to write one.",
    subcommands = {ScenarioRunCommand.class, ScenarioListCommand.class})
public final class ScenarioCommand implements Runnable {
  static final int PASSED = 0;
  static final int FAILED = 1;
  static final int INVALID = 2;

  @Spec private CommandSpec spec = CommandSpec.create();

  @Option(
      names = {"-h", "--help"},
      usageHelp = true,
      scope = CommandLine.ScopeType.INHERIT,
      description = "Shows this text.")
  @SuppressWarnings("UnusedVariable") // picocli reads it
  private boolean help;

  /** Runs the command and exits with its exit code. */
  public static void main(String[] args) {
    // Without the level, each line that a broker logs would still be formatted.
    LogManager.getLogManager().reset();
    Logger.getLogger("").setLevel(Level.OFF);
    // An ASCII locale would print a scenario's accents as question marks.
    System.exit(
        new CommandLine(new ScenarioCommand())
            .setOut(new PrintWriter(System.out, true, UTF_8))
            .setErr(new PrintWriter(System.err, true, UTF_8))
            .execute(args));
  }

  @Override
  public void run() {
    throw new CommandLine.ParameterException(spec.commandLine(), "a command is missing");
  }
}
