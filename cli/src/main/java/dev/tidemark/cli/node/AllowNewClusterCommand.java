package dev.tidemark.cli.node;

import dev.tidemark.cli.common.CommandException;
import dev.tidemark.cli.common.ExitCodes;
import dev.tidemark.cli.common.FailureText;
import dev.tidemark.config.BrokerConfig;
import dev.tidemark.logdir.LogDirRejectedException;
import dev.tidemark.logdir.NewClusterPermit;
import dev.tidemark.server.fs.FileDirectory;
import dev.tidemark.server.node.NodeCheck;
import java.io.IOException;
import java.nio.file.Path;
import java.util.concurrent.Callable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;

/** {@code tidemark allow-new-cluster}. It takes no lock, since the node may already be waiting. */
@Command(
    name = "allow-new-cluster",
    description =
        "Lets this empty node form a new cluster, once. Run it by hand on the first node of --form, after mounting its disk.")
public final class AllowNewClusterCommand implements Callable<Integer> {
  @Mixin ConfigOptions options = new ConfigOptions();

  @Override
  public Integer call() throws CommandException {
    BrokerConfig config =
        BrokerConfig.parse(ServerRun.configsWithLogDirs(options.toServerOptions()).values());
    if (NodeCheck.isFormatted(config)) {
      System.out.println("Nothing was changed: this node already belongs to a cluster.");
      return ExitCodes.OK;
    }
    String first = config.logDirs().getFirst();
    try {
      NewClusterPermit.grant(new FileDirectory(Path.of(first)));
    } catch (LogDirRejectedException | IOException e) {
      throw CommandException.failed(FailureText.of(e));
    }
    System.out.println(first + ": this node may form a new cluster, once.");
    return ExitCodes.OK;
  }
}
