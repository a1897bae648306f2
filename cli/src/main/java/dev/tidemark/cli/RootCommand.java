package dev.tidemark.cli;

import dev.tidemark.cli.acl.AclCommand;
import dev.tidemark.cli.apply.ApplyCommand;
import dev.tidemark.cli.apply.ExportCommand;
import dev.tidemark.cli.backup.BackupCommand;
import dev.tidemark.cli.backup.RestoreCommand;
import dev.tidemark.cli.broker.BrokerCommand;
import dev.tidemark.cli.broker.ClusterIdCommand;
import dev.tidemark.cli.broker.LogDirsCommand;
import dev.tidemark.cli.config.ConfigCommand;
import dev.tidemark.cli.dev.DevCommand;
import dev.tidemark.cli.failover.FailoverCommand;
import dev.tidemark.cli.failover.RehearseCommand;
import dev.tidemark.cli.feature.FeatureCommand;
import dev.tidemark.cli.group.GroupCommand;
import dev.tidemark.cli.health.CatchUpCommand;
import dev.tidemark.cli.health.ContractCommand;
import dev.tidemark.cli.health.DoctorCommand;
import dev.tidemark.cli.link.LinkCommand;
import dev.tidemark.cli.losttail.LostTailCommand;
import dev.tidemark.cli.move.BalanceCommand;
import dev.tidemark.cli.move.HealingCommand;
import dev.tidemark.cli.node.AllowNewClusterCommand;
import dev.tidemark.cli.node.FormatCommand;
import dev.tidemark.cli.node.NodeLabelCommand;
import dev.tidemark.cli.node.RandomUuidCommand;
import dev.tidemark.cli.node.RecordStartCommand;
import dev.tidemark.cli.node.ServerCommand;
import dev.tidemark.cli.quorum.QuorumCommand;
import dev.tidemark.cli.quota.QuotaCommand;
import dev.tidemark.cli.records.ConsumeCommand;
import dev.tidemark.cli.records.FenceCommand;
import dev.tidemark.cli.records.ProduceCommand;
import dev.tidemark.cli.remote.RemoteCommand;
import dev.tidemark.cli.schema.SchemaCommand;
import dev.tidemark.cli.topic.TopicCommand;
import dev.tidemark.cli.transaction.TransactionCommand;
import dev.tidemark.cli.user.UserCommand;
import dev.tidemark.cli.verify.VerifyCommand;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import picocli.CommandLine;
import picocli.CommandLine.Command;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Model.UsageMessageSpec;
import picocli.CommandLine.Spec;

/** The top-level {@code tidemark} command. */
@Command(
    name = "tidemark",
    description = "A replicated log that speaks the Kafka protocol.",
    mixinStandardHelpOptions = true,
    versionProvider = VersionText.class,
    scope = CommandLine.ScopeType.INHERIT)
final class RootCommand implements Runnable {
  /** A section of the help. */
  private record Section(String heading, List<Class<?>> commands) {}

  private static final List<Section> SECTIONS =
      List.of(
          new Section(
              "Every day",
              List.of(
                  DevCommand.class,
                  TopicCommand.class,
                  ProduceCommand.class,
                  ConsumeCommand.class,
                  GroupCommand.class,
                  SchemaCommand.class,
                  ConfigCommand.class,
                  ApplyCommand.class,
                  ExportCommand.class,
                  DoctorCommand.class)),
          new Section(
              "Nodes",
              List.of(
                  ServerCommand.class,
                  FormatCommand.class,
                  AllowNewClusterCommand.class,
                  BrokerCommand.class,
                  QuorumCommand.class,
                  LogDirsCommand.class,
                  BalanceCommand.class,
                  HealingCommand.class,
                  FeatureCommand.class,
                  ClusterIdCommand.class)),
          new Section("Security", List.of(UserCommand.class, AclCommand.class, QuotaCommand.class)),
          new Section(
              "Copies of the data",
              List.of(
                  BackupCommand.class,
                  RestoreCommand.class,
                  RemoteCommand.class,
                  LinkCommand.class)),
          new Section(
              "Replication and failures",
              List.of(
                  ContractCommand.class,
                  VerifyCommand.class,
                  CatchUpCommand.class,
                  FailoverCommand.class,
                  RehearseCommand.class,
                  LostTailCommand.class,
                  TransactionCommand.class,
                  FenceCommand.class)),
          new Section(
              "Tools",
              List.of(
                  LauncherCommand.Scenario.class,
                  LauncherCommand.Sim.class,
                  CompletionCommand.class,
                  RandomUuidCommand.class,
                  NodeLabelCommand.class,
                  RecordStartCommand.class)));

  private static final List<Class<?>> COMMANDS =
      SECTIONS.stream().flatMap(section -> section.commands().stream()).toList();

  @Spec CommandSpec spec = CommandSpec.create();

  /**
   * Returns a parser for these arguments. It gets only the command that they name, if that is
   * enough, because picocli inspects every command it is given, which takes longer than most run.
   */
  static CommandLine parserFor(List<String> args) {
    String first = args.isEmpty() ? "" : args.get(0);
    List<Class<?>> needed =
        COMMANDS.stream()
            .filter(one -> one != CompletionCommand.class) // it describes all the others
            .filter(one -> nameOf(one).equals(first))
            .findFirst()
            .<List<Class<?>>>map(List::of)
            .orElse(COMMANDS);
    CommandLine parser = new CommandLine(new RootCommand());
    needed.forEach(parser::addSubcommand);
    parser.getHelpSectionMap().remove(UsageMessageSpec.SECTION_KEY_COMMAND_LIST_HEADING);
    parser.getHelpSectionMap().put(UsageMessageSpec.SECTION_KEY_COMMAND_LIST, RootCommand::list);
    return parser;
  }

  private static String nameOf(Class<?> command) {
    return command.getAnnotation(Command.class).name();
  }

  private static String list(CommandLine.Help help) {
    StringBuilder text = new StringBuilder();
    for (Section section : SECTIONS) {
      Map<String, CommandLine.Help> commands = new LinkedHashMap<>(help.subcommands());
      commands.keySet().retainAll(section.commands().stream().map(RootCommand::nameOf).toList());
      text.append(help.createHeading("%n%s:%n", section.heading()))
          .append(help.commandList(commands));
    }
    return text.toString();
  }

  @Override
  public void run() {
    throw new CommandLine.ParameterException(spec.commandLine(), "a command is missing");
  }
}
