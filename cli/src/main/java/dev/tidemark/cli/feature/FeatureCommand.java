package dev.tidemark.cli.feature;

import picocli.CommandLine;
import picocli.CommandLine.Command;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Spec;

/** {@code tidemark feature}. */
@Command(
    name = "feature",
    description = "Lists the cluster's feature levels, and raises them after an upgrade.",
    subcommands = {FeatureListCommand.class, FeatureUpgradeCommand.class})
public final class FeatureCommand implements Runnable {
  @Spec CommandSpec spec = CommandSpec.create();

  @Override
  public void run() {
    throw new CommandLine.ParameterException(
        spec.commandLine(), "a subcommand is missing: list or upgrade");
  }
}
