package dev.tidemark.cli.backup;

import dev.tidemark.cli.common.CommandException;
import dev.tidemark.cli.common.DurationConverter;
import java.time.Duration;
import picocli.CommandLine.Option;

/** The options that say which generations stay. */
final class HistoryOptions {
  @Option(
      names = "--keep",
      paramLabel = "N",
      defaultValue = "7",
      description = "How many generations to keep. Default: ${DEFAULT-VALUE}.")
  int keep;

  @Option(
      names = "--keep-deleted",
      paramLabel = "DURATION",
      defaultValue = "30d",
      converter = DurationConverter.class,
      description = "How long to keep the last copy of a deleted topic. Default: ${DEFAULT-VALUE}.")
  Duration keepDeleted = Duration.ZERO;

  void validate() throws CommandException {
    if (keep < 1) {
      throw CommandException.usage("--keep must be at least 1");
    }
  }
}
