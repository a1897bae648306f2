package dev.tidemark.cli.node;

import dev.tidemark.cli.common.CommandException;
import dev.tidemark.cli.common.ExitCodes;
import dev.tidemark.cli.common.FailureText;
import dev.tidemark.config.BrokerConfig;
import dev.tidemark.config.InvalidConfigException;
import dev.tidemark.logdir.LogDirRejectedException;
import dev.tidemark.server.join.NodeJoin;
import dev.tidemark.server.node.BrokerProcess;
import dev.tidemark.server.node.FormatOptions;
import dev.tidemark.server.node.FormatResult;
import dev.tidemark.server.node.NodeCheck;
import dev.tidemark.server.node.NodeConfigs;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.Callable;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.ArgGroup;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;

/** {@code tidemark format}. */
@Command(
    name = "format",
    description = "Formats the empty log directories that a server.properties names.")
public final class FormatCommand implements Callable<Integer> {
  @Mixin ConfigOptions options = new ConfigOptions();

  @Option(
      names = {"--cluster-id", "-t"},
      paramLabel = "ID",
      description = "The cluster this node belongs to, the same on each node. Default: a new one.")
  @Nullable String clusterId;

  @Option(
      names = {"--add-scram", "-S"},
      paramLabel = "CREDENTIAL",
      description =
          "An initial user of a new cluster, the same on each controller: 'SCRAM-SHA-256=[name=NAME,password=PASSWORD]'. Repeatable.")
  List<String> scram = new ArrayList<>();

  @Option(
      names = "--if-allowed",
      description =
          "For scripts that run before every start: leaves a formatted node alone, and starts a new cluster only after 'tidemark allow-new-cluster'.")
  boolean ifAllowed;

  @ArgGroup InitialControllers first = new InitialControllers();

  /** The options that select the initial voters of a new cluster; at most one may be given. */
  static final class InitialControllers {
    @Option(
        names = {"--standalone", "-s"},
        description =
            "Starts a new cluster with this controller as its only voter; 'quorum add-voter' adds more. Never use it after replacing a disk.")
    boolean standalone;

    @Option(
        names = {"--initial-controllers", "-I"},
        paramLabel = "LIST",
        description =
            "The initial voters, the same list on each of them: ID@HOST:PORT:DIRECTORY_ID,... with directory ids from 'tidemark random-uuid'.")
    @Nullable String initialControllers;

    @Option(
        names = {"--no-initial-controllers", "-N"},
        description =
            "This controller joins an existing cluster. Also use it after replacing a disk.")
    boolean noInitialControllers;

    FormatOptions options(@Nullable String clusterId) {
      if (initialControllers != null) {
        return new FormatOptions(clusterId, FormatOptions.Voters.LISTED, initialControllers);
      }
      FormatOptions.Voters voters = FormatOptions.Voters.DEFAULT;
      if (standalone) {
        voters = FormatOptions.Voters.STANDALONE;
      } else if (noInitialControllers) {
        voters = FormatOptions.Voters.NONE;
      }
      return new FormatOptions(clusterId, voters, "");
    }
  }

  @Override
  public Integer call() throws CommandException {
    NodeConfigs configs = ServerRun.configsWithLogDirs(options.toServerOptions());
    try {
      BrokerConfig config = BrokerConfig.parse(configs.values());
      if (NodeJoin.isPending(config)) {
        System.out.println(
            "Nothing was formatted: with tidemark.form or tidemark.join, 'tidemark server' does that itself.");
        return ExitCodes.OK;
      }
      if (ifAllowed && !NodeCheck.mayFormCluster(config)) {
        if (NodeCheck.isFormatted(config)) {
          System.out.println("Nothing was formatted: this node already belongs to a cluster.");
          return ExitCodes.OK;
        }
        if (first.options(clusterId).makesInitialVoter(config.cluster())) {
          throw CommandException.failed(
              "%s is not formatted, and may be the mount point of a missing disk, so nothing was formatted; mount the disk or correct log.dirs. For a new node, run 'tidemark format' once by hand"
                  .formatted(config.logDirs().getFirst()));
        }
      }
      FormatResult formatted =
          BrokerProcess.format(
              configs.values(), configs.complete(first.options(clusterId).withScram(scram)));
      System.out.println(
          String.join(", ", formatted.logDirs())
              + (formatted.alreadyFormatted() ? ": formatted already" : ": formatted")
              + " for cluster "
              + formatted.clusterId()
              + ".");
      if (formatted.credentials() < scram.size()) {
        System.out.println(
            "--add-scram was not applied: it takes effect only when a controller of a new cluster is formatted. Add users to a running cluster with 'tidemark user set'.");
      }
      return ExitCodes.OK;
    } catch (InvalidConfigException
        | LogDirRejectedException
        | IllegalArgumentException
        | IOException e) {
      throw CommandException.failed(configs.explain(FailureText.of(e)));
    }
  }
}
