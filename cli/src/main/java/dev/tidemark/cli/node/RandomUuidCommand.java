package dev.tidemark.cli.node;

import dev.tidemark.cli.common.ExitCodes;
import dev.tidemark.logdir.LogDirectories;
import dev.tidemark.server.SecureRandomness;
import java.util.concurrent.Callable;
import picocli.CommandLine.Command;

/** {@code tidemark random-uuid}. */
@Command(
    name = "random-uuid",
    description = "Prints a random UUID, for use as a cluster id or a controller's directory id.")
public final class RandomUuidCommand implements Callable<Integer> {
  @Override
  public Integer call() {
    System.out.println(next());
    return ExitCodes.OK;
  }

  public static String next() {
    return LogDirectories.newClusterId(new SecureRandomness());
  }
}
