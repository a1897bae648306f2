package dev.tidemark.cli.node;

import dev.tidemark.cli.common.CommandException;
import dev.tidemark.cli.common.ExitCodes;
import dev.tidemark.cli.common.FailureText;
import dev.tidemark.cli.common.TextTable;
import dev.tidemark.config.BrokerConfig;
import dev.tidemark.config.InvalidConfigException;
import dev.tidemark.server.node.NodeCheck;
import dev.tidemark.server.node.NodeConfigs;
import java.util.Optional;
import java.util.stream.Stream;

/** Runs {@code server --check}. */
final class ServerCheck {
  private ServerCheck() {}

  /**
   * A failure is permanent only if a restart cannot help. A certificate or secret that is missing
   * at boot may still arrive.
   */
  static int run(ServerOptions options, boolean requiresFormat)
      throws CommandException, InterruptedException {
    NodeConfigs configs;
    try {
      configs = ServerRun.configsWithLogDirs(options);
    } catch (CommandException e) {
      throw e.getCause() instanceof InvalidConfigException invalid && invalid.getCause() == null
          ? CommandException.permanent(FailureText.of(e))
          : e;
    }
    BrokerConfig config = BrokerConfig.parse(configs.values());
    Stream.concat(configs.warnings().stream(), config.warnings().stream())
        .forEach(warning -> System.err.println("Warning: " + TextTable.escape(warning)));
    Optional<String> reason = NodeCheck.reasonToStayOut(config);
    if (reason.isPresent()) {
      throw CommandException.permanent(reason.get());
    }
    try {
      NodeCheck.requireCredentials(config);
    } catch (InvalidConfigException e) {
      throw CommandException.failed(configs.explain(FailureText.of(e)));
    }
    if (requiresFormat && !config.cluster().join().isEnabled() && !NodeCheck.isFormatted(config)) {
      throw CommandException.failed(
          "%s is not formatted; correct log.dirs, mount its disk, or run 'tidemark format' for a new node"
              .formatted(config.logDirs().get(0)));
    }
    if (!config.cluster().join().founders().isEmpty() && !NodeCheck.isFormatted(config)) {
      System.out.printf(
          NodeCheck.mayFormCluster(config)
              ? "%s is empty, and allows a new cluster.%n"
              : "%s is empty, so this node will join the cluster of tidemark.form. If its disk is missing, mount it. A new cluster needs 'tidemark allow-new-cluster' on the first listed node.%n",
          config.logDirs().getFirst());
    }
    System.out.println("The configs are valid.");
    return ExitCodes.OK;
  }
}
