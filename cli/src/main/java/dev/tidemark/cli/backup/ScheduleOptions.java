package dev.tidemark.cli.backup;

import dev.tidemark.cli.common.CommandException;
import dev.tidemark.cli.common.DurationConverter;
import java.time.Duration;
import java.util.Optional;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Option;

/** The options that say how often backups are taken, and when one is missed. */
final class ScheduleOptions {
  private static final Duration MIN_INTERVAL = Duration.ofSeconds(1);

  /** An election or a restart of the job raises no alarm. */
  private static final long MIN_GRACE_MS = Duration.ofMinutes(10).toMillis();

  /** A weekly backup is missed after a day, not after another week. */
  private static final long MAX_GRACE_MS = Duration.ofDays(1).toMillis();

  @Option(
      names = "--every",
      paramLabel = "DURATION",
      converter = DurationConverter.class,
      description = "Keeps running, and adds a generation at this interval.")
  @Nullable Duration every;

  @Option(
      names = "--max-age",
      paramLabel = "DURATION",
      converter = DurationConverter.class,
      description =
          "The age of the last complete backup at which 'doctor' and the alert report it. The cluster remembers it. Default: derived from --every, or else unchanged, at first 8d.")
  @Nullable Duration maxAge;

  /** {@code addsGenerations} is false if the command only reads. */
  void validate(boolean addsGenerations) throws CommandException {
    if (!addsGenerations && (every != null || maxAge != null)) {
      throw CommandException.usage("--every and --max-age need --to");
    }
    if (every != null && every.compareTo(MIN_INTERVAL) < 0) {
      throw CommandException.usage("--every must be at least 1s");
    }
    if (maxAge != null && maxAge.compareTo(every == null ? Duration.ZERO : every) <= 0) {
      throw CommandException.usage("--max-age must be longer than the time between two backups");
    }
  }

  /** The limit to record after a run that took this long; empty to keep the cluster's. */
  Optional<Duration> maxAgeAfter(Duration run) {
    if (maxAge != null || every == null) {
      return Optional.ofNullable(maxAge);
    }
    long graceMs = Math.max(MIN_GRACE_MS, Math.min(MAX_GRACE_MS, every.toMillis()));
    // A generation may be dated at the start of its run, and is replaced at the end of the next.
    return Optional.of(every.plusMillis(graceMs).plusMinutes(2 * run.toMinutes()));
  }
}
