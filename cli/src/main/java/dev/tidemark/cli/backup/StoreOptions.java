package dev.tidemark.cli.backup;

import static java.util.Objects.requireNonNull;

import dev.tidemark.cli.backup.store.BackupDirectory;
import dev.tidemark.cli.backup.store.Bucket;
import dev.tidemark.cli.backup.store.DamagedFileException;
import dev.tidemark.cli.backup.transfer.ClusterException;
import dev.tidemark.cli.common.CommandException;
import dev.tidemark.cli.common.CommandText;
import dev.tidemark.cli.common.FailureText;
import dev.tidemark.env.ObjectStore;
import dev.tidemark.server.fs.FileOperationException;
import dev.tidemark.server.s3.S3Config;
import dev.tidemark.server.s3.S3Location;
import dev.tidemark.server.s3.S3ObjectStore;
import dev.tidemark.server.s3.S3Settings;
import dev.tidemark.server.s3.S3SetupException;
import java.io.IOException;
import java.nio.file.FileSystemException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Map;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Spec;

/** The options that say how the target of online backups is reached. */
final class StoreOptions {
  @Spec(Spec.Target.MIXEE)
  @Nullable CommandSpec command;

  @Mixin S3Options s3 = new S3Options();

  /** Whether the target has online backups, rather than the backup of a stopped node. */
  boolean isOnline(String target) {
    return S3Location.isUrl(target) || BackupDirectory.isAt(Path.of(target));
  }

  /** Rejects a bucket as the target of a stopped node's backup. */
  static void requireDirectory(String target) throws CommandException {
    if (S3Location.isUrl(target)) {
      throw CommandException.usage(
          "the backup of a stopped node (--config) goes only to a directory; name one, and upload it afterwards");
    }
  }

  /** Finds the usage errors without touching the target. */
  void validate(String target) throws CommandException {
    if (S3Location.isUrl(target)) {
      S3Location unusedLocation = S3Options.location(target);
      var unusedConfig = s3.config(S3Settings.environment(), Duration.ZERO);
    } else {
      Path _ = directory(target);
    }
  }

  BackupDirectory forReading(String target) throws IOException, CommandException {
    return S3Location.isUrl(target)
        ? BackupDirectory.forReading(bucket(target))
        : BackupDirectory.forReading(directory(target));
  }

  BackupDirectory forWriting(String target, HistoryOptions history)
      throws IOException, CommandException {
    return S3Location.isUrl(target)
        ? BackupDirectory.forWriting(bucket(target), history.given())
        : BackupDirectory.forWriting(
            directory(target).toAbsolutePath().normalize(), history.given());
  }

  /** The target and the options that reach it, as words of a suggested command. */
  String asWords(String target) {
    StringBuilder words = new StringBuilder(CommandText.quote(target));
    for (var option : requireNonNull(command).commandLine().getParseResult().matchedOptionsSet()) {
      if (option.longestName().startsWith("--s3-")) {
        option
            .stringValues()
            .forEach(
                value -> words.append(" " + option.longestName() + " " + CommandText.quote(value)));
      }
    }
    return words.toString();
  }

  /** A directory would silently go without what was asked for, such as encryption. */
  private Path directory(String target) throws CommandException {
    for (var option : requireNonNull(command).commandLine().getParseResult().matchedOptions()) {
      if (option.longestName().startsWith("--s3-")) {
        throw CommandException.usage(
            "%s is for a bucket, but %s is a directory; name s3://BUCKET/PREFIX, or leave it out"
                .formatted(option.longestName(), target));
      }
    }
    return Path.of(target);
  }

  private Bucket bucket(String target) throws CommandException {
    S3Location location = S3Options.location(target);
    Map<String, String> env = S3Settings.environment();
    Duration timeout = requireNonNull(command).findOption("--timeout").getValue();
    S3Config config = s3.config(env, timeout);
    ObjectStore objects;
    try {
      objects = S3ObjectStore.open(location, config, env);
    } catch (S3SetupException e) {
      throw CommandException.failed(FailureText.of(e), e.getCause());
    }
    return new Bucket(
        objects,
        location.toString(),
        s3.encryptionOptions(config),
        Path.of(env.getOrDefault("TMPDIR", System.getProperty("java.io.tmpdir"))),
        Bucket.LOCK_EXPIRY);
  }

  private static Path fileOf(IOException failure, String target) {
    return Path.of(
        failure instanceof FileSystemException known && known.getFile() != null
            ? known.getFile()
            : target);
  }

  /** Adds the remedy to a failure of the cluster or of the backup's files. */
  static CommandException failure(Exception e, String target, String remedy) {
    String problem =
        e instanceof IOException file
                && !(e instanceof DamagedFileException)
                && !S3Location.isUrl(target)
            ? FailureText.clause(FileOperationException.of("use", fileOf(file, target), file))
            : FailureText.clause(e);
    return CommandException.failed(
        problem + "; " + remedy, e instanceof ClusterException ? e.getCause() : e);
  }
}
