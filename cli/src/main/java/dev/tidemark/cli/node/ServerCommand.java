package dev.tidemark.cli.node;

import dev.tidemark.cli.common.CommandException;
import java.util.concurrent.Callable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;

/** {@code tidemark server}. */
@Command(name = "server", description = "Starts a node with the configs in a server.properties.")
public final class ServerCommand implements Callable<Integer> {
  @Mixin ConfigOptions options = new ConfigOptions();

  @Override
  public Integer call() throws CommandException {
    return ServerRun.run(options.toServerOptions());
  }
}
