package dev.tidemark.metadata;

import java.util.Map;
import java.util.Optional;
import org.apache.kafka.image.MetadataImage;
import org.jspecify.annotations.Nullable;

/**
 * The cluster's last complete backup, as {@link BackupKeys} record it. The component names are JSON
 * fields of {@code doctor}.
 *
 * @param ageMs negative if the clock that dated the backup is ahead
 */
public record LastBackup(long timestampMs, long ageMs, long maxAgeMs) {
  /** Empty if the cluster never had a backup, or backups were given up. */
  public static Optional<LastBackup> of(MetadataImage image, long nowMs) {
    return of(MoveKeys.ofCluster(image), nowMs);
  }

  public static Optional<LastBackup> of(Map<String, String> configs, long nowMs) {
    long maxAgeMs = parse(configs.get(BackupKeys.MAX_AGE)).orElse(BackupKeys.DEFAULT_MAX_AGE_MS);
    return parse(configs.get(BackupKeys.TIMESTAMP))
        .map(timestampMs -> new LastBackup(timestampMs, nowMs - timestampMs, maxAgeMs));
  }

  /** An invalid value counts as unset, since a controller of an earlier release stores any. */
  private static Optional<Long> parse(@Nullable String text) {
    try {
      return Optional.ofNullable(text).map(String::strip).map(Long::valueOf).filter(ms -> ms > 0);
    } catch (NumberFormatException e) {
      return Optional.empty();
    }
  }
}
