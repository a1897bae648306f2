package dev.tidemark.cli.backup;

import dev.tidemark.cli.backup.transfer.ClusterAccess;
import dev.tidemark.cli.backup.transfer.ClusterException;
import dev.tidemark.cli.common.BootstrapOptions;
import dev.tidemark.cli.common.CommandException;
import dev.tidemark.cli.common.DurationConverter;
import dev.tidemark.cli.common.SizeConverter;
import java.time.Duration;
import java.util.Set;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Option;

/** The options that an online backup and its restore share. */
final class TransferOptions {
  private static final Set<String> OFFLINE =
      Set.of("--config", "--override", "--env", "--to", "--from", "--verify");

  @Option(
      names = "--rate",
      paramLabel = "RATE",
      defaultValue = "30MB/s",
      converter = SizeConverter.class,
      description = "The most to copy per second; 0 sets no limit. Default: ${DEFAULT-VALUE}.")
  double bytesPerSecond;

  @Option(
      names = "--timeout",
      paramLabel = "DURATION",
      defaultValue = "2m",
      converter = DurationConverter.class,
      description =
          "How long to retry a request, as during an election. Default: ${DEFAULT-VALUE}.")
  Duration timeout = Duration.ZERO;

  ClusterAccess connect(BootstrapOptions bootstrap)
      throws CommandException, ClusterException, InterruptedException {
    return new ClusterAccess(bootstrap, timeout);
  }

  /** Rejects the options that would be ignored for a stopped node. */
  static void requireOnlyOffline(CommandSpec command) throws CommandException {
    for (var option : command.commandLine().getParseResult().matchedOptions()) {
      if (!OFFLINE.contains(option.longestName()) && !option.inherited()) {
        throw CommandException.usage(
            option.longestName()
                + " is for a running cluster, and --config for a stopped node; use one of them");
      }
    }
  }
}
