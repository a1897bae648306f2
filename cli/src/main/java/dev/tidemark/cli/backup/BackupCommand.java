package dev.tidemark.cli.backup;

import static java.util.Objects.requireNonNull;

import dev.tidemark.cli.backup.save.OnlineBackup;
import dev.tidemark.cli.backup.store.BackupDirectory;
import dev.tidemark.cli.backup.store.DamagedFileException;
import dev.tidemark.cli.backup.store.Generation;
import dev.tidemark.cli.backup.transfer.ClusterAccess;
import dev.tidemark.cli.backup.transfer.ClusterException;
import dev.tidemark.cli.common.BootstrapOptions;
import dev.tidemark.cli.common.CommandException;
import dev.tidemark.cli.common.ExitCodes;
import dev.tidemark.cli.node.ConfigOptions;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Objects;
import java.util.concurrent.Callable;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine;
import picocli.CommandLine.ArgGroup;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Option;
import picocli.CommandLine.Spec;

/** {@code tidemark backup}. */
@Command(
    name = "backup",
    description = "Backs up a running cluster or a stopped node, and verifies the copy.")
public final class BackupCommand implements Callable<Integer> {
  @Spec @Nullable CommandSpec spec;

  @ArgGroup(exclusive = false)
  @Nullable ConfigOptions options;

  @Mixin BootstrapOptions bootstrap = new BootstrapOptions();
  @Mixin TransferOptions transfer = new TransferOptions();
  @Mixin StoreOptions store = new StoreOptions();
  @Mixin HistoryOptions history = new HistoryOptions();
  @Mixin ScheduleOptions schedule = new ScheduleOptions();

  @Option(
      names = "--to",
      paramLabel = "DIR",
      description =
          "The directory or s3://BUCKET/PREFIX of this cluster's backups, to which a generation is added. With --config, a new or empty directory.")
  @Nullable String to;

  @Option(
      names = "--verify",
      paramLabel = "DIR",
      description = "Only checks an existing backup against its checksums.")
  @Nullable String verify;

  @Option(
      names = "--list",
      paramLabel = "DIR",
      description = "Only lists the generations and their topics.")
  @Nullable String list;

  @Option(
      names = "--quick",
      negatable = true,
      description =
          "Checks only the sizes of the files that earlier backups have written. The default for a bucket.")
  @Nullable Boolean isQuick;

  @Override
  public Integer call() throws CommandException, InterruptedException {
    if (Stream.of(to, verify, list).filter(Objects::nonNull).count() != 1) {
      throw CommandException.usage("use one of --to DIR, --verify DIR and --list DIR");
    }
    schedule.validate(to != null);
    if (to == null) {
      inspect(verify != null ? verify : requireNonNull(list));
    } else if (options == null) {
      backUpOnline(to);
    } else {
      StoreOptions.requireDirectory(to);
      TransferOptions.requireOnlyOffline(requireNonNull(spec));
      OfflineBackup.run(options, Path.of(to).toAbsolutePath().normalize());
    }
    return ExitCodes.OK;
  }

  private void inspect(String root) throws CommandException, InterruptedException {
    if (verify != null && !store.isOnline(root)) {
      OfflineBackup.verify(Path.of(root));
      return;
    }
    try (BackupDirectory directory = store.forReading(root)) {
      if (verify != null) {
        GenerationReports.verify(directory);
      } else {
        GenerationReports.list(directory);
        String policy = directory.rememberedPolicy().asOptions();
        if (!policy.isEmpty()) {
          System.err.println("The target remembers " + policy + ".");
        }
      }
    } catch (IOException e) {
      throw StoreOptions.failure(e, root, "check the target, and the access to it");
    }
  }

  private void backUpOnline(String root) throws CommandException, InterruptedException {
    history.validate();
    // With --every, these mistakes must not hide behind an outage.
    store.validate(root);
    bootstrap.reloaded().disconnect();
    StopSignal signal = new StopSignal(schedule.every != null);
    try (signal) {
      if (schedule.every == null) {
        long _ = backUp(root, 0);
      } else {
        new BackupSchedule(schedule.every, BackupSchedule.Timer.SYSTEM, this::report)
            .run(minAgeMs -> backUp(root, minAgeMs));
      }
    }
  }

  /** A {@link BackupSchedule.Job}. */
  private long backUp(String root, long minAgeMs) throws CommandException, InterruptedException {
    long startNs = System.nanoTime();
    BootstrapOptions connection = bootstrap.reloaded();
    try (ClusterAccess cluster = transfer.connect(connection);
        BackupDirectory directory = store.forWriting(root, history)) {
      BackupRecorder recorder = new BackupRecorder(cluster, connection);
      Generation recent = minAgeMs == 0 ? null : youngerThan(minAgeMs, cluster, directory);
      if (recent != null) {
        if (recent.hasAllTopics()) { // the schedule may have changed, and with it the limit
          Duration took = Duration.ofMillis(recent.timeMs() - recent.startedMs());
          recorder.record(recent, schedule.maxAgeAfter(took));
        }
        System.out.printf("It is too early for another backup after %s.%n", recent.describe());
        return Math.max(1, recent.startedMs() + minAgeMs - System.currentTimeMillis());
      }
      var chosen =
          new OnlineBackup.Options(
              transfer.bytesPerSecond, isQuick != null ? isQuick : directory.isQuickByDefault());
      Generation generation = new OnlineBackup(cluster, directory, chosen).run();
      recorder.record(
          generation, schedule.maxAgeAfter(Duration.ofNanos(System.nanoTime() - startNs)));
      return 0;
    } catch (IOException | ClusterException e) {
      throw StoreOptions.failure(
          e,
          root,
          "earlier generations are unharmed"
              + (schedule.every == null
                  ? ". Correct this, and run the command again to continue"
                  : ""));
    } finally {
      connection.disconnect();
    }
  }

  /** A generation that is damaged, from the future or of another cluster postpones nothing. */
  private static @Nullable Generation youngerThan(
      long minAgeMs, ClusterAccess cluster, BackupDirectory directory)
      throws IOException, CommandException, ClusterException, InterruptedException {
    List<Integer> numbers = directory.numbers();
    if (numbers.isEmpty()) {
      return null;
    }
    Generation newest;
    try {
      newest = directory.read(numbers.get(0));
    } catch (DamagedFileException e) {
      return null; // the run reports it
    }
    String clusterId =
        cluster.retries.call(
            "describe the cluster", () -> cluster.admin.describeCluster().clusterId().get());
    long ageMs = System.currentTimeMillis() - newest.startedMs();
    return ageMs >= 0 && ageMs < minAgeMs && newest.clusterId().equals(clusterId) ? newest : null;
  }

  /** Prints a failure as if it had ended the command, with the remedy for a denial. */
  private void report(Exception failure) {
    CommandLine line = requireNonNull(spec).commandLine();
    try {
      int _ =
          line.getExecutionExceptionHandler()
              .handleExecutionException(failure, line, line.getParseResult());
    } catch (Exception e) {
      throw new IllegalStateException(e);
    } finally {
      bootstrap.disconnect();
    }
  }
}
