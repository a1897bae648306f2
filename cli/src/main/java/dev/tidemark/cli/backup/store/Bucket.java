package dev.tidemark.cli.backup.store;

import dev.tidemark.env.ObjectStore;
import java.nio.file.Path;
import java.time.Duration;
import org.jspecify.annotations.Nullable;

/**
 * A prefix of a bucket, and what a command needs to use it.
 *
 * @param store is closed with the backup that is opened in it
 * @param encryption the options with which the store encrypts, empty for none, and null if the user
 *     has not said
 * @param spoolDirectory where batches wait for their upload
 * @param lockExpiry how long the lock of a killed command stays in effect
 */
public record Bucket(
    ObjectStore store,
    String url,
    @Nullable String encryption,
    Path spoolDirectory,
    Duration lockExpiry) {
  public static final Duration LOCK_EXPIRY = Duration.ofSeconds(30);
}
