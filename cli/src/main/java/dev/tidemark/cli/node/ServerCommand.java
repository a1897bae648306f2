package dev.tidemark.cli.node;

import dev.tidemark.cli.common.CommandException;
import dev.tidemark.config.ConfigDefinition;
import dev.tidemark.config.SupportedConfigs;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.Callable;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;

/** {@code tidemark server}. */
@Command(name = "server", description = "Starts a node with the configs in a server.properties.")
public final class ServerCommand implements Callable<Integer> {
  @Mixin ConfigOptions options = new ConfigOptions();

  @Option(
      names = "--form",
      paramLabel = "ADDRESSES",
      description =
          "Forms a cluster of these controllers, HOST:PORT,..., or joins it if it exists. Give each the same list. A new cluster needs 'tidemark allow-new-cluster' on the first. Sets tidemark.form.")
  @Nullable String form;

  @Option(
      names = "--join",
      paramLabel = "ADDRESS",
      description =
          "Joins the cluster of the node at HOST:PORT, if this node is empty. Sets tidemark.join.")
  @Nullable String join;

  @Option(
      names = "--replace",
      paramLabel = "NODE",
      description =
          "With --join: takes over the id, replicas and vote of the dead node with this id or address. Sets tidemark.replace.")
  @Nullable String replace;

  @Option(
      names = "--add-scram",
      paramLabel = "CREDENTIAL",
      description =
          "With --form: a first user, 'SCRAM-SHA-256=[name=NAME,password=PASSWORD]'. Repeatable.")
  List<String> scram = new ArrayList<>();

  @Option(
      names = "--check",
      description =
          "Only validates the configs, with their key stores and logins, and starts nothing. Exits with 78 if a restart cannot help, and with 1 for other failures.")
  boolean checks;

  @Option(
      names = "--require-formatted",
      description =
          "With --check: also fails if the node is not formatted, and neither forms nor joins a cluster.")
  boolean requiresFormat;

  @Override
  public Integer call() throws CommandException, InterruptedException {
    override(SupportedConfigs.TIDEMARK_FORM, form);
    override(SupportedConfigs.TIDEMARK_JOIN, join);
    override(SupportedConfigs.TIDEMARK_REPLACE, replace);
    return checks
        ? ServerCheck.run(options.toServerOptions(), requiresFormat)
        : ServerRun.run(options.toServerOptions(), scram);
  }

  private void override(ConfigDefinition<?> config, @Nullable String value) {
    if (value != null) {
      options.overrides().put(config.name(), value);
    }
  }
}
