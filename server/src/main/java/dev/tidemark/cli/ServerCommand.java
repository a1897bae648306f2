package dev.tidemark.cli;

import java.util.concurrent.Callable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;

/** {@code tidemark server}. */
@Command(name = "server", description = "Starts a node with the configs in a server.properties.")
final class ServerCommand implements Callable<Integer> {
  @Mixin ConfigOptions options = new ConfigOptions();

  @Override
  public Integer call() throws CommandException {
    return ServerRun.run(options.toServerOptions());
  }
}
