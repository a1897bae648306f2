package dev.tidemark.cli;

import picocli.CommandLine;
import picocli.CommandLine.Command;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Spec;

/** The top-level {@code tidemark} command. */
@Command(
    name = "tidemark",
    description = "A replicated log that speaks the Kafka protocol.",
    mixinStandardHelpOptions = true,
    versionProvider = VersionText.class,
    scope = CommandLine.ScopeType.INHERIT,
    subcommands = {
      DevCommand.class,
      ServerCommand.class,
      FormatCommand.class,
      TopicCommand.class,
      ProduceCommand.class,
      ConsumeCommand.class,
      FenceCommand.class,
      GroupCommand.class,
      TransactionCommand.class,
      ConfigCommand.class,
      AclCommand.class,
      UserCommand.class,
      QuotaCommand.class,
      LogDirsCommand.class,
      BrokerCommand.class,
      QuorumCommand.class,
      FeatureCommand.class,
      LostTailCommand.class,
      ContractCommand.class,
      DoctorCommand.class,
      CatchUpCommand.class,
      FailoverCommand.class,
      RehearseCommand.class,
      VerifyCommand.class,
      LauncherCommand.Scenario.class,
      LauncherCommand.Sim.class,
      CompletionCommand.class,
      RandomUuidCommand.class
    })
final class RootCommand implements Runnable {
  @Spec CommandSpec spec = CommandSpec.create();

  @Override
  public void run() {
    throw new CommandLine.ParameterException(spec.commandLine(), "a command is missing");
  }
}
