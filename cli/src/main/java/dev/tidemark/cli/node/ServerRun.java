package dev.tidemark.cli.node;

import dev.tidemark.cli.common.CommandException;
import dev.tidemark.cli.common.FailureText;
import dev.tidemark.config.InvalidConfigException;
import dev.tidemark.server.ServerLogging;
import dev.tidemark.server.Version;
import dev.tidemark.server.node.NodeConfigs;
import java.io.IOException;
import java.nio.file.Path;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Runs {@code server}: starts a node from its config file. */
public final class ServerRun {
  private ServerRun() {}

  public static int run(ServerOptions options) throws CommandException {
    ServerLogging.server();
    Logger log = LoggerFactory.getLogger("dev.tidemark.cli.ServerRun");
    NodeConfigs configs = configs(options);
    configs.warnings().forEach(log::warn);
    BrokerRun broker;
    try {
      broker = BrokerRun.start(configs.values(), false, null);
    } catch (CommandException e) {
      throw CommandException.failed(configs.explain(FailureText.of(e)));
    }
    log.info("Tidemark {} is ready: {}.", Version.current(), broker.description());
    return broker.awaitExit();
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
      throw CommandException.failed(FailureText.of(e));
    }
  }
}
