package dev.tidemark.cli.backup;

import static java.util.Objects.requireNonNull;

import dev.tidemark.cli.backup.BackupManifest.StoredFile;
import dev.tidemark.cli.backup.store.Layout;
import dev.tidemark.cli.common.CommandException;
import dev.tidemark.cli.common.FailureText;
import dev.tidemark.cli.node.ConfigOptions;
import dev.tidemark.logdir.BrokerEpochFiles;
import dev.tidemark.logdir.LogDirIdentity;
import dev.tidemark.logdir.LogDirRejectedException;
import dev.tidemark.server.diagnosis.Phrases;
import dev.tidemark.server.fs.FileDirectory;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Instant;
import java.time.temporal.ChronoUnit;
import java.util.ArrayList;
import java.util.List;
import org.apache.kafka.common.internals.Topic;

/** Copies the log directories of a stopped node, and verifies the copy. */
final class OfflineBackup {
  private static final String METADATA_LOG = Topic.CLUSTER_METADATA_TOPIC_PARTITION.toString();

  private OfflineBackup() {}

  static void run(ConfigOptions options, Path backup) throws CommandException {
    try (StoppedNode node = new StoppedNode(options)) {
      backUp(node, backup);
    } catch (IOException | LogDirRejectedException e) {
      throw CommandException.failed(e);
    }
  }

  static void verify(Path backup) throws CommandException {
    try {
      BackupManifest manifest = BackupManifest.read(backup);
      FileCopier.verifyBackup(backup, manifest);
      manifest.warnIfUnclean();
      System.out.println(backup + " is an intact backup of " + manifest.describe() + ".");
    } catch (IOException e) {
      throw CommandException.failed(
          FailureText.clause(e) + "; this backup cannot be restored as it is", e);
    }
  }

  private static void backUp(StoppedNode node, Path backup) throws IOException, CommandException {
    String clusterId = clusterId(node);
    node.lock();
    List<LogDirTree> trees = new ArrayList<>();
    for (Path logDir : node.logDirs()) {
      trees.add(LogDirTree.of(logDir));
    }
    if (node.config().cluster().isController()
        && !trees.get(0).directories().contains(METADATA_LOG)) {
      throw CommandException.failed(
          trees.get(0).root()
              + " has no metadata log, so the node could not start from this backup; use the log.dirs that it runs with, in the same order");
    }
    long bytes = trees.stream().mapToLong(LogDirTree::bytes).sum();
    prepareTarget(node, backup, bytes);
    boolean isClean =
        !node.config().cluster().isBroker()
            || trees.stream()
                .allMatch(tree -> tree.files().contains(BrokerEpochFiles.CLEAN_MARKER));
    String now = Instant.now().truncatedTo(ChronoUnit.SECONDS).toString();
    try {
      FileCopier copier = new FileCopier("Copying", bytes);
      List<BackupManifest.LogDir> copied = new ArrayList<>();
      for (LogDirTree tree : trees) {
        copied.add(copy(tree, BackupManifest.copyOfLogDir(backup, copied.size()), copier));
      }
      for (int i = 0; i < copied.size(); i++) {
        LogDirTree.of(BackupManifest.copyOfLogDir(backup, i)).sync();
      }
      new FileDirectory(backup).sync();
      BackupManifest manifest =
          new BackupManifest(
              BackupManifest.VERSION, clusterId, node.config().nodeId(), now, isClean, copied);
      FileCopier.verifyBackup(backup, manifest);
      manifest.write(backup);
      manifest.warnIfUnclean();
      System.out.println(backup + " is a verified backup of " + manifest.describe() + ".");
    } catch (IOException e) {
      throw CommandException.failed(
          "%s; the node is unchanged. Delete the incomplete backup in %s and try again"
              .formatted(FailureText.clause(e), backup),
          e);
    }
  }

  /** Returns the cluster id, after checking that all log directories belong to this node. */
  private static String clusterId(StoppedNode node) throws IOException, CommandException {
    String clusterId = null;
    for (Path logDir : node.logDirs()) {
      FileDirectory directory = new FileDirectory(logDir);
      if (!directory.list().contains(LogDirIdentity.FILE)) {
        throw CommandException.failed(
            logDir + " is not formatted; mount its disk or correct log.dirs");
      }
      LogDirIdentity identity = LogDirIdentity.read(directory).orElseThrow();
      clusterId = clusterId == null ? identity.clusterId() : clusterId;
      if (identity.nodeId() != node.config().nodeId() || !identity.clusterId().equals(clusterId)) {
        throw CommandException.failed(
            "%s belongs to node %d of cluster %s; correct log.dirs or node.id"
                .formatted(logDir, identity.nodeId(), identity.clusterId()));
      }
    }
    return requireNonNull(clusterId);
  }

  private static void prepareTarget(StoppedNode node, Path backup, long bytes)
      throws IOException, CommandException {
    Path existing = backup;
    while (!Files.exists(existing)) {
      existing = requireNonNull(existing.getParent());
    }
    for (Path logDir : node.logDirs()) {
      if (existing.toRealPath().startsWith(logDir.toRealPath())) {
        throw CommandException.failed(
            "%s is inside the log directory %s; choose another --to".formatted(backup, logDir));
      }
    }
    FileDirectory directory = new FileDirectory(backup);
    directory.create();
    for (String name : LogDirTree.dataEntries(backup)) {
      if (!Layout.isHidden(name)) {
        throw CommandException.failed(
            "%s is not empty (it contains %s), and a backup overwrites nothing; choose another --to"
                .formatted(backup, name));
      }
    }
    if (directory.usableBytes() < bytes) {
      throw CommandException.failed(
          "the backup needs %s, but %s has %s free; choose another --to"
              .formatted(
                  Phrases.megabytes((double) bytes),
                  backup,
                  Phrases.megabytes((double) directory.usableBytes())));
    }
  }

  private static BackupManifest.LogDir copy(LogDirTree tree, Path target, FileCopier copier)
      throws IOException {
    new FileDirectory(target).create();
    restrictLike(tree.root(), target);
    for (String directory : tree.directories()) {
      new FileDirectory(target.resolve(directory)).create();
    }
    List<StoredFile> files = new ArrayList<>();
    for (String path : tree.files()) {
      Path source = tree.root().resolve(path);
      long modifiedMs = Files.getLastModifiedTime(source).toMillis();
      files.add(
          new StoredFile(
              path,
              Files.size(source),
              modifiedMs,
              copier.copy(source, target.resolve(path), modifiedMs)));
    }
    return new BackupManifest.LogDir(tree.root().toString(), tree.directories(), files);
  }

  /** Keeps records and SCRAM keys from users who cannot read the log directory. */
  private static void restrictLike(Path logDir, Path copy) {
    try {
      Files.setPosixFilePermissions(copy, Files.getPosixFilePermissions(logDir));
    } catch (IOException | UnsupportedOperationException e) {
      System.err.println(
          "Could not give %s the permissions of %s; check who can read it."
              .formatted(copy, logDir));
    }
  }
}
