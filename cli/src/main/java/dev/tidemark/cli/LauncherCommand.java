package dev.tidemark.cli;

import dev.tidemark.cli.common.CommandException;
import java.util.concurrent.Callable;
import picocli.CommandLine.Command;

/**
 * A placeholder in help and completion for a command that {@code bin/tidemark} runs with another
 * main class and other JVM flags.
 */
abstract class LauncherCommand implements Callable<Integer> {
  @Override
  public Integer call() throws CommandException {
    throw CommandException.usage("this command must be the first argument of bin/tidemark");
  }

  @Command(name = "sim", description = "Runs whole clusters in virtual time, under faults.")
  static final class Sim extends LauncherCommand {}

  @Command(name = "scenario", description = "Lists and runs failure scenarios, step by step.")
  static final class Scenario extends LauncherCommand {}
}
