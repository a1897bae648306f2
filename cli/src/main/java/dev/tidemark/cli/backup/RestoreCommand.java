package dev.tidemark.cli.backup;

import static java.util.Objects.requireNonNull;

import dev.tidemark.cli.backup.load.Generations;
import dev.tidemark.cli.backup.load.OffsetsRestore;
import dev.tidemark.cli.backup.load.OnlineRestore;
import dev.tidemark.cli.backup.load.RestoreOptions;
import dev.tidemark.cli.backup.load.Selection;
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
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Instant;
import java.util.LinkedHashSet;
import java.util.Set;
import java.util.concurrent.Callable;
import org.apache.kafka.common.internals.Topic;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.ArgGroup;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Option;
import picocli.CommandLine.Spec;

/** {@code tidemark restore}. */
@Command(
    name = "restore",
    description = "Verifies a backup, and restores topics, a cluster or a stopped node from it.")
public final class RestoreCommand implements Callable<Integer> {
  @Spec @Nullable CommandSpec spec;

  @ArgGroup(exclusive = false)
  @Nullable ConfigOptions options;

  @Mixin BootstrapOptions bootstrap = new BootstrapOptions();
  @Mixin TransferOptions transfer = new TransferOptions();
  @Mixin StoreOptions store = new StoreOptions();

  @Option(
      names = "--from",
      required = true,
      paramLabel = "DIR",
      description = "The directory that 'backup --to' wrote.")
  String from = "";

  @Option(
      names = "--topic",
      paramLabel = "NAME",
      description = "Restores only this topic and its groups' offsets; may be repeated.")
  Set<String> topics = new LinkedHashSet<>();

  @Option(names = "--as", paramLabel = "NEW", description = "Another name for the one --topic.")
  @Nullable String newName;

  @Option(
      names = "--generation",
      paramLabel = "N",
      description = "One of those that 'backup --list' shows. Default: the newest.")
  @Nullable Integer generation;

  @Option(
      names = "--at",
      paramLabel = "TIME",
      converter = RestoreTimeConverter.class,
      description =
          "The newest generation up to this time, such as 2026-01-31T09:00:00Z, '2h ago', or the local '2026-01-31 09:00'.")
  @Nullable Instant at;

  @Option(
      names = "--group",
      paramLabel = "NAME",
      description = "Only sets this group's offsets, in topics that are restored; may be repeated.")
  Set<String> groups = new LinkedHashSet<>();

  @Option(
      names = "--replication-factor",
      paramLabel = "N",
      description = "Default: each topic's own, or the number of brokers if that is lower.")
  @Nullable Short replicationFactor;

  @Option(names = "--dry-run", description = "Checks and prints the changes, but makes none.")
  boolean isDryRun;

  @Option(
      names = "--allow-incomplete",
      description = "Restores a cluster from a generation that could not read some topics.")
  boolean allowsIncomplete;

  @Option(
      names = "--allow-used-cluster",
      description =
          "Restores a cluster into one that has no records, but has ACLs, configs, quotas or clients.")
  boolean allowsUsedCluster;

  @Option(
      names = "--allow-new-readers",
      description = "Restores with --as although more users may read the copy than the original.")
  boolean allowsNewReaders;

  @Override
  public Integer call() throws CommandException, InterruptedException {
    if (options == null) {
      validate();
      restoreOnline();
    } else if (store.isOnline(from)) {
      throw CommandException.usage(
          from
              + " is an online backup; start the cluster, and use --bootstrap-server instead of --config");
    } else {
      TransferOptions.requireOnlyOffline(requireNonNull(spec));
      new OfflineRestore(options, Path.of(from)).run();
    }
    return ExitCodes.OK;
  }

  private void validate() throws CommandException {
    if (Files.exists(Path.of(from).resolve(BackupManifest.FILE))) {
      throw CommandException.usage(
          from + " is the backup of a stopped node; restore it there with --config FILE");
    }
    if (newName != null && topics.size() != 1) {
      throw CommandException.usage("--as needs exactly one --topic");
    }
    if (newName != null && (!Topic.isValid(newName) || Topic.isInternal(newName))) {
      throw CommandException.usage(
          "--as needs a name of letters, digits, '.', '_' and '-' that no internal topic has");
    }
    if (at != null && generation != null) {
      throw CommandException.usage("use either --at or --generation");
    }
    if (replicationFactor != null && replicationFactor < 1) {
      throw CommandException.usage("--replication-factor must be at least 1");
    }
  }

  private void restoreOnline() throws CommandException, InterruptedException {
    try (BackupDirectory directory = store.forReading(from);
        ClusterAccess cluster = transfer.connect(bootstrap)) {
      String source = store.asWords(directory.location());
      Selection selection = select(new Generations(directory, source));
      var chosen =
          new RestoreOptions(
              transfer.bytesPerSecond,
              replicationFactor,
              isDryRun,
              allowsUsedCluster,
              allowsNewReaders,
              source,
              bootstrap.asOption(),
              newName == null ? null : bootstrap.principal().orElse(null));
      if (groups.isEmpty()) {
        new OnlineRestore(cluster, directory, chosen).run(selection);
      } else {
        new OffsetsRestore(cluster, chosen).run(selection, groups);
      }
    } catch (DamagedFileException e) {
      throw StoreOptions.failure(e, from, "choose another --generation");
    } catch (IOException | ClusterException e) {
      throw StoreOptions.failure(e, from, "correct this, and run the command again to continue");
    }
  }

  private Selection select(Generations generations) throws IOException, CommandException {
    Integer number = at == null ? generation : Integer.valueOf(generations.numberAt(at, topics));
    if (!topics.isEmpty()) {
      return Selection.ofTopics(generations, number, topics, newName);
    }
    Generation chosen = generations.read(number);
    if (groups.isEmpty() && !allowsIncomplete) {
      generations.requireComplete(chosen);
    }
    return Selection.ofCluster(chosen);
  }
}
