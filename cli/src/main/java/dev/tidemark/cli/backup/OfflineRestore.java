package dev.tidemark.cli.backup;

import static dev.tidemark.logdir.LogDirIdentity.RESTORING_FILE;
import static java.util.Objects.requireNonNull;

import dev.tidemark.cli.backup.BackupManifest.StoredFile;
import dev.tidemark.cli.common.CommandException;
import dev.tidemark.cli.common.FailureText;
import dev.tidemark.cli.node.ConfigOptions;
import dev.tidemark.env.Directory.OpenMode;
import dev.tidemark.log.manifest.ManifestFile;
import dev.tidemark.logdir.LogDirIdentity;
import dev.tidemark.logdir.RestoredMarker;
import dev.tidemark.server.fs.FileDirectory;
import dev.tidemark.server.fs.LogDirLock;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.UserPrincipal;
import java.util.List;
import java.util.Set;
import java.util.TreeSet;

/**
 * Restores a stopped node. Each {@code meta.properties} has a temporary name until everything is
 * copied and verified. So a node cannot start on half a restore, and a second run recognizes one.
 */
record OfflineRestore(ConfigOptions options, Path from) {
  /** The node usually runs as another user, who must own the files. */
  private static final boolean IS_ROOT = "root".equals(System.getProperty("user.name"));

  void run() throws CommandException {
    try (StoppedNode node = new StoppedNode(options)) {
      BackupManifest manifest = BackupManifest.read(from);
      requireSameNode(node, manifest);
      List<Path> logDirs = node.logDirs();
      for (Path logDir : logDirs) {
        createLikeParent(logDir);
      }
      node.lock();
      boolean wasInterrupted = Files.exists(logDirs.get(0).resolve(RESTORING_FILE));
      for (int i = 0; i < logDirs.size(); i++) {
        requireEmptyOrInterrupted(logDirs.get(i), manifest.logDirs().get(i), wasInterrupted);
      }
      FileCopier.verifyBackup(from, manifest);
      restore(manifest, logDirs);
      manifest.warnIfUnclean();
      if (node.config().cluster().isController() && !node.config().cluster().isStandalone()) {
        System.err.println(
            "Warning: this controller has forgotten its votes and metadata since the backup. Start it only if all nodes are restored from the same shutdown; see \"Offline backups\" in docs/run/backup.md.");
      }
      System.out.println("Restored the backup of " + manifest.describe() + ".");
    } catch (IOException e) {
      throw CommandException.failed(
          FailureText.clause(e)
              + "; the node is not restored. Correct this or use another backup, and run the command again",
          e);
    }
  }

  private static void createLikeParent(Path directory) throws IOException {
    if (!Files.exists(directory)) {
      Path parent = requireNonNull(directory.getParent());
      createLikeParent(parent);
      new FileDirectory(directory).create();
      if (IS_ROOT) {
        Files.setOwner(directory, Files.getOwner(parent));
      }
      new FileDirectory(parent).sync();
    }
  }

  private void requireSameNode(StoppedNode node, BackupManifest manifest) throws CommandException {
    if (!node.mayHaveId(manifest.nodeId())) {
      throw CommandException.failed(
          "%s is a backup of node %d, but node.id is %d; give each node its own backup"
              .formatted(from, manifest.nodeId(), node.config().nodeId()));
    }
    if (manifest.logDirs().size() != node.logDirs().size()) {
      throw CommandException.failed(
          "the backup has the log directories %s, but log.dirs names %d; name one for each, in that order"
              .formatted(
                  manifest.logDirs().stream().map(BackupManifest.LogDir::path).toList(),
                  node.logDirs().size()));
    }
  }

  private static void requireEmptyOrInterrupted(
      Path logDir, BackupManifest.LogDir expected, boolean wasInterrupted)
      throws IOException, CommandException {
    Set<String> found = new TreeSet<>(LogDirTree.of(logDir).paths());
    if (found.remove(RESTORING_FILE)
        || (wasInterrupted && !found.isEmpty() && isRestored(logDir, expected))) {
      expected.directories().forEach(found::remove);
      expected.files().forEach(file -> found.remove(file.path()));
    }
    if (!found.isEmpty()) {
      throw CommandException.failed(
          "%s is not empty (it contains %s), and a restore overwrites nothing; move its contents aside, and do not run 'format'"
              .formatted(logDir, found.iterator().next()));
    }
  }

  /**
   * Whether the directory has all files of the backup, so that copying them again loses nothing.
   */
  private static boolean isRestored(Path logDir, BackupManifest.LogDir expected) {
    FileCopier pass =
        new FileCopier(
            "Verifying " + logDir, expected.files().stream().mapToLong(StoredFile::bytes).sum());
    try {
      for (StoredFile file : expected.files()) {
        if (!isReplicaManifest(file)) { // which a restore edits
          pass.verify(logDir.resolve(file.path()), file);
        }
      }
      return true;
    } catch (IOException e) {
      return false;
    }
  }

  private static boolean isReplicaManifest(StoredFile file) {
    return Path.of(file.path()).endsWith(ManifestFile.NAME);
  }

  private static String pendingPath(StoredFile file) {
    return file.path().equals(LogDirIdentity.FILE) ? RESTORING_FILE : file.path();
  }

  private void restore(BackupManifest manifest, List<Path> logDirs) throws IOException {
    for (Path logDir : logDirs) {
      FileDirectory directory = new FileDirectory(logDir);
      if (directory.exists(LogDirIdentity.FILE)) {
        directory.rename(LogDirIdentity.FILE, RESTORING_FILE);
      }
      directory.open(RESTORING_FILE, OpenMode.READ_WRITE).close();
      directory.sync();
    }
    FileCopier copier = new FileCopier("Copying and verifying", 2 * manifest.totalBytes());
    for (int i = 0; i < logDirs.size(); i++) {
      copy(BackupManifest.copyOfLogDir(from, i), manifest.logDirs().get(i), logDirs.get(i), copier);
    }
    for (Path logDir : logDirs) {
      markRestored(logDir);
    }
    // The first directory comes last, since the node does not start without its metadata log.
    for (int i = logDirs.size() - 1; i >= 0; i--) {
      FileDirectory logDir = new FileDirectory(logDirs.get(i));
      logDir.rename(RESTORING_FILE, LogDirIdentity.FILE);
      logDir.sync();
    }
  }

  private static void markRestored(Path logDir) throws IOException {
    RestoredMarker.write(new FileDirectory(logDir));
    if (IS_ROOT) {
      Files.setOwner(logDir.resolve(RestoredMarker.NAME), Files.getOwner(logDir));
    }
  }

  private static void copy(
      Path source, BackupManifest.LogDir contents, Path logDir, FileCopier copier)
      throws IOException {
    for (String directory : contents.directories()) {
      new FileDirectory(logDir.resolve(directory)).create();
    }
    for (StoredFile file : contents.files()) {
      Path target = logDir.resolve(pendingPath(file));
      // The records arrive now, or those of an old backup would expire at the first start.
      copier.copy(source.resolve(file.path()), target, System.currentTimeMillis());
      copier.verify(target, file);
      if (isReplicaManifest(file)) {
        ManifestFile.forgetArrivals(new FileDirectory(requireNonNull(target.getParent())));
      }
    }
    LogDirTree tree = LogDirTree.of(logDir);
    if (IS_ROOT) {
      UserPrincipal owner = Files.getOwner(logDir);
      System.err.println("Giving the files to " + owner.getName() + ", the owner of " + logDir);
      Files.setOwner(logDir.resolve(LogDirLock.FILE_NAME), owner);
      for (String path : tree.paths()) {
        Files.setOwner(logDir.resolve(path), owner);
      }
    }
    tree.sync();
  }
}
