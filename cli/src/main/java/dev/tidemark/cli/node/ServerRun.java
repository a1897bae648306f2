package dev.tidemark.cli.node;

import dev.tidemark.cli.common.CommandException;
import dev.tidemark.cli.common.FailureText;
import dev.tidemark.config.InvalidConfigException;
import dev.tidemark.config.SupportedConfigs;
import dev.tidemark.logdir.LogDirRejectedException;
import dev.tidemark.server.ServerLogging;
import dev.tidemark.server.Version;
import dev.tidemark.server.node.FormatOptions;
import dev.tidemark.server.node.JoiningStart;
import dev.tidemark.server.node.NodeConfigs;
import java.io.IOException;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Runs {@code server}: starts a node from its config file. */
public final class ServerRun {
  private ServerRun() {}

  public static int run(ServerOptions options) throws CommandException {
    return run(options, List.of());
  }

  /** {@code scram} are the first users, in case the node forms a cluster. */
  static int run(ServerOptions options, List<String> scram) throws CommandException {
    ServerLogging.server();
    Logger log = LoggerFactory.getLogger(ServerRun.class);
    NodeConfigs configs = configsWithLogDirs(options);
    configs.warnings().forEach(log::warn);
    BrokerRun broker;
    try {
      broker = BrokerRun.start(joined(configs, scram), false, null);
    } catch (CommandException e) {
      throw CommandException.failed(configs.explain(FailureText.of(e)));
    }
    log.info("Tidemark {} is ready: {}.", Version.current(), broker.description());
    return broker.awaitExit();
  }

  /** Forms or joins a cluster if the configs ask for it, and returns them with the node id. */
  private static Map<String, String> joined(NodeConfigs configs, List<String> scram)
      throws CommandException {
    Map<String, String> values = configs.values();
    if (!values.containsKey(SupportedConfigs.TIDEMARK_FORM.name())
        && !values.containsKey(SupportedConfigs.TIDEMARK_JOIN.name())) {
      if (!scram.isEmpty()) {
        throw CommandException.failed(
            "--add-scram needs --form; add users to a running cluster with 'tidemark user set'");
      }
      return values;
    }
    try {
      return JoiningStart.prepare(
          values, configs.complete(FormatOptions.DEFAULTS.withScram(scram)).scram());
    } catch (InvalidConfigException | LogDirRejectedException | IllegalArgumentException e) {
      throw CommandException.failed(FailureText.of(e));
    } catch (IOException e) {
      throw BrokerRun.failed(e, false);
    } catch (InterruptedException e) {
      throw CommandException.failed("the node was stopped before it had joined", e);
    }
  }

  /** Like {@link #configs}, for a command that stores data. */
  static NodeConfigs configsWithLogDirs(ServerOptions options) throws CommandException {
    NodeConfigs configs = configs(options);
    try {
      configs.requireLogDirs();
    } catch (InvalidConfigException e) {
      throw CommandException.failed(FailureText.of(e), e);
    }
    return configs;
  }

  /**
   * Reads the configs, and sets the system properties that they define unless those are already
   * set.
   */
  public static NodeConfigs configs(ServerOptions options) throws CommandException {
    try {
      NodeConfigs configs =
          new NodeConfigs(
              Path.of(options.config()), options.environment(), options.overrides(), Path.of("/"));
      configs.systemProperties().forEach(System.getProperties()::putIfAbsent);
      return configs;
    } catch (IOException e) {
      throw CommandException.failed(FailureText.of(e) + "; correct --config");
    } catch (InvalidConfigException e) {
      throw CommandException.failed(FailureText.of(e), e);
    }
  }
}
