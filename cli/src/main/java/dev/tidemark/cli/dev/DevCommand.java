package dev.tidemark.cli.dev;

import dev.tidemark.cli.common.CommandException;
import dev.tidemark.cli.node.OverrideOption;
import java.util.concurrent.Callable;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;

/** {@code tidemark dev}. */
@Command(
    name = "dev",
    description =
        "Starts brokers for development in one process, reachable from this machine only.")
public final class DevCommand implements Callable<Integer> {
  @Option(
      names = "--port",
      paramLabel = "PORT",
      defaultValue = "" + DevOptions.DEFAULT_PORT,
      description = "The first broker's port; 0 picks any free port. Default: ${DEFAULT-VALUE}.")
  int port;

  @Option(
      names = "--http-port",
      paramLabel = "PORT",
      description =
          "The first broker's port for the HTTP API and the console. Default: "
              + DevHttp.DEFAULT_PORT
              + ", or any free port if that is taken or --port is changed.")
  @Nullable Integer httpPort;

  @Option(
      names = "--registry-port",
      paramLabel = "PORT",
      description =
          "The schema registry's port, such as Confluent's 8081. Default: "
              + DevHttp.DEFAULT_REGISTRY_PORT
              + ", or any free port if that is taken or --port is changed.")
  @Nullable Integer registryPort;

  @Option(
      names = "--data-dir",
      paramLabel = "DIR",
      description =
          "The data directory. Default: tidemark/dev under $XDG_DATA_HOME or ~/.local/share.")
  @Nullable String dataDir;

  @Option(
      names = "--ephemeral",
      description =
          "Keep the data in a temporary directory that is deleted on exit, and do not wait for syncs.")
  boolean ephemeral;

  @Option(
      names = "--brokers",
      paramLabel = "COUNT",
      defaultValue = "" + DevCluster.DEFAULT_BROKERS,
      description =
          "The number of brokers, on consecutive ports from --port; 1 starts fastest. Default: ${DEFAULT-VALUE}.")
  int brokers;

  @Option(
      names = "--voters",
      paramLabel = "COUNT",
      description =
          "How many of the brokers are also controller voters: 1, 3 or 5. With 3, any one of them may fail. Fixed when the cluster is created. Default: 1.")
  @Nullable Integer voters;

  @Option(
      names = "--secure",
      description =
          "Require TLS, SCRAM authentication and ACLs. Creates a certificate, users and their client configs in the data directory, by default tidemark/dev-secure.")
  boolean secure;

  @Option(
      names = "--follow",
      paramLabel = "SOURCE",
      description =
          "Mirror all topics and group offsets of another cluster: HOST:PORT, or a client's properties file with bootstrap.servers.")
  @Nullable String follow;

  @Option(
      names = "--apply",
      paramLabel = "FILE",
      description =
          "Create the topics, users, ACLs and quotas of this file, as 'tidemark apply' does, with at most one replica per broker.")
  @Nullable String apply;

  @Mixin OverrideOption overrides = new OverrideOption();

  @Override
  public Integer call() throws CommandException {
    return DevRun.run(
        new DevOptions(
            port,
            httpPort,
            registryPort,
            dataDir,
            ephemeral,
            brokers,
            voters,
            secure,
            follow,
            apply,
            overrides.overrides()));
  }
}
