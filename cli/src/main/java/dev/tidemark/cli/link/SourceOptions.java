package dev.tidemark.cli.link;

import dev.tidemark.cli.common.BootstrapOptions;
import dev.tidemark.cli.common.CommandException;
import dev.tidemark.cli.common.ConnectionAdvice;
import dev.tidemark.cli.common.ExitCodes;
import dev.tidemark.metadata.LinkConfig;
import dev.tidemark.server.link.AdminPool;
import dev.tidemark.server.link.TopicSync;
import java.io.IOException;
import java.time.Duration;
import java.util.Properties;
import org.apache.kafka.clients.admin.Admin;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Option;

/** The options that say how a command connects to a link's source, with the operator's rights. */
class SourceOptions {
  private static final int TIMEOUT_MS = 15_000;
  private static final ConnectionAdvice ADVICE =
      new ConnectionAdvice(
          "--source-command-config",
          "check its address, and that it runs; if it is lost, see docs/run/links.md#a-lost-site");

  @Option(
      names = "--source-bootstrap-server",
      paramLabel = "HOST:PORT",
      description = "The source's brokers. Default: bootstrap.servers of --source-command-config.")
  @Nullable String servers;

  @Option(
      names = "--source-command-config",
      paramLabel = "FILE",
      description = "Like --command-config, for the source.")
  @Nullable String commandConfig;

  private @Nullable BootstrapOptions resolved;

  /** Work with the source. */
  interface Work {
    void run(Site source) throws CommandException, IOException, InterruptedException;
  }

  Properties clientProperties() throws CommandException {
    try {
      return options().clientProperties(new Properties());
    } catch (CommandException e) {
      throw e.exitCode() == ExitCodes.USAGE
          ? e
          : CommandException.failed("the source: " + e.getMessage());
    }
  }

  private BootstrapOptions options() throws CommandException {
    if (resolved == null) {
      resolved = BootstrapOptions.ofOtherCluster(servers, commandConfig, ADVICE);
    }
    if (!resolved.namesServers()) {
      throw CommandException.usage(
          "give --source-bootstrap-server, or --source-command-config with a file that has bootstrap.servers");
    }
    return resolved;
  }

  /** Connects to whichever cluster the options name. */
  void connect(Work work) throws CommandException, IOException, InterruptedException {
    Properties properties = clientProperties();
    properties.putIfAbsent("request.timeout.ms", String.valueOf(TIMEOUT_MS / 3));
    properties.putIfAbsent(
        "default.api.timeout.ms",
        String.valueOf(
            Math.max(TIMEOUT_MS, Integer.parseInt(properties.getProperty("request.timeout.ms")))));
    Admin admin = Admin.create(properties);
    try (var clients = new AdminPool(admin, () -> Admin.create(properties))) {
      work.run(new Site(TopicSync.SOURCE, clients, options().calls()));
    } finally {
      admin.close(Duration.ZERO);
    }
  }

  /** Connects, and fails unless the cluster is the link's source. */
  void connect(LinkConfig link, Work work)
      throws CommandException, IOException, InterruptedException {
    connect(source -> {
      TopicSync.requireSource(link, source.admin());
      work.run(source);
    });
  }
}
