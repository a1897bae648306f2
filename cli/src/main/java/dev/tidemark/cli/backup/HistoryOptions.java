package dev.tidemark.cli.backup;

import dev.tidemark.cli.backup.store.HistoryPolicy;
import dev.tidemark.cli.common.CommandException;
import dev.tidemark.cli.common.DurationConverter;
import java.time.Duration;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Option;

/** The options that say which generations stay. The target remembers each of them. */
final class HistoryOptions {
  @Option(
      names = "--keep",
      paramLabel = "N",
      description = "How many generations to keep. Default: as in the last backup, at first 7.")
  @Nullable Integer keep;

  @Option(
      names = "--keep-daily",
      paramLabel = "N",
      description =
          "Also keeps one generation for each of N days. Default: as in the last backup, at first 0.")
  @Nullable Integer keepDaily;

  @Option(
      names = "--keep-weekly",
      paramLabel = "N",
      description =
          "Also keeps one generation for each of N weeks. Default: as in the last backup, at first 0.")
  @Nullable Integer keepWeekly;

  @Option(
      names = "--keep-deleted",
      paramLabel = "DURATION",
      converter = DurationConverter.class,
      description =
          "How long to keep the last copy of a deleted topic. Default: as in the last backup, at first 30d.")
  @Nullable Duration keepDeleted;

  void validate() throws CommandException {
    requireAtLeast(1, keep, "--keep");
    requireAtLeast(0, keepDaily, "--keep-daily");
    requireAtLeast(0, keepWeekly, "--keep-weekly");
  }

  private static void requireAtLeast(int least, @Nullable Integer value, String option)
      throws CommandException {
    if (value != null && value < least) {
      throw CommandException.usage(option + " must be at least " + least);
    }
  }

  HistoryPolicy given() {
    return new HistoryPolicy(
        keep, keepDaily, keepWeekly, keepDeleted == null ? null : keepDeleted.toMillis());
  }
}
