package dev.tidemark.logdir;

import dev.tidemark.env.Clock;
import dev.tidemark.env.Directory;
import dev.tidemark.env.Randomness;
import dev.tidemark.metadata.MetadataBootstrap;
import dev.tidemark.metadata.RandomIds;
import dev.tidemark.quorum.BootstrapRecords;
import dev.tidemark.quorum.QuorumBootstrap;
import dev.tidemark.quorum.QuorumVoter;
import dev.tidemark.quorum.RefetchMarker;
import dev.tidemark.quorum.SingleVoterLog;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import org.apache.kafka.common.Uuid;
import org.apache.kafka.server.common.ApiMessageAndVersion;

/** Formats a node's log directories, and checks at startup that they belong to it. */
public final class LogDirectories {
  private LogDirectories() {}

  /** Whether none of the directories is formatted. Throws {@link LogDirRejectedException}. */
  public static boolean areUnformatted(List<Directory> dirs) throws IOException {
    for (Directory dir : dirs) {
      if (LogDirIdentity.read(dir).isPresent()) {
        return false;
      }
    }
    return true;
  }

  public static String newClusterId(Randomness randomness) {
    return RandomIds.next(randomness).toString();
  }

  /**
   * Formats empty directories for a node, and bootstraps the metadata log in the first. Directories
   * that already belong to the node are kept, so that an interrupted format can be run again.
   * Throws {@link LogDirRejectedException}.
   */
  public static List<LogDirIdentity> format(
      List<Directory> dirs,
      String clusterId,
      int nodeId,
      InitialVoters voters,
      Randomness randomness,
      Clock clock)
      throws IOException {
    return format(dirs, clusterId, nodeId, voters, List.of(), randomness, clock);
  }

  /**
   * Formats the directories, with additional bootstrap records for a new cluster's metadata log.
   */
  public static List<LogDirIdentity> format(
      List<Directory> dirs,
      String clusterId,
      int nodeId,
      InitialVoters voters,
      List<ApiMessageAndVersion> records,
      Randomness randomness,
      Clock clock)
      throws IOException {
    List<Optional<LogDirIdentity>> found = new ArrayList<>();
    for (Directory dir : dirs) {
      dir.create();
      LogDirIdentity.requireNoInterruptedRestore(dir);
      Optional<LogDirIdentity> identity = LogDirIdentity.read(dir);
      if (identity.isPresent()) {
        requireOwnedBy(dir, identity.get(), clusterId, nodeId);
      } else {
        LogDirIdentity.requireEmpty(dir);
      }
      found.add(identity);
    }
    Uuid metadataDirId = chooseMetadataDirId(voters, nodeId, randomness);
    requireListedDirectoryId(dirs.get(0), found.get(0), voters, metadataDirId);
    List<LogDirIdentity> identities = new ArrayList<>();
    for (int i = 0; i < dirs.size(); i++) {
      LogDirIdentity identity = found.get(i).orElse(null);
      if (identity == null) {
        Uuid directoryId = i == 0 ? metadataDirId : RandomIds.next(randomness);
        identity = new LogDirIdentity(clusterId, nodeId, directoryId, LogDirIdentity.FORMAT, false);
        dirs.get(i).syncName();
        identity.write(dirs.get(i));
      }
      identities.add(identity);
    }
    boolean canFetch = voters instanceof InitialVoters.Unknown;
    requireMetadataLog(dirs, canFetch);
    BootstrapRecords.write(dirs.get(0), records, clock.wallMs());
    writeMetadata(dirs.get(0), nodeId, identities.get(0).directoryId(), voters, clock);
    requireMetadataLog(dirs, canFetch);
    NewClusterPermit.useUp(dirs.get(0));
    return identities;
  }

  private static Uuid chooseMetadataDirId(InitialVoters voters, int nodeId, Randomness randomness) {
    Uuid listed = voters instanceof InitialVoters.Listed list ? list.directoryId(nodeId) : null;
    return listed == null ? RandomIds.next(randomness) : listed;
  }

  private static void requireListedDirectoryId(
      Directory dir, Optional<LogDirIdentity> found, InitialVoters voters, Uuid directoryId) {
    if (voters instanceof InitialVoters.Listed
        && found.isPresent()
        && !found.get().directoryId().equals(directoryId)) {
      throw new LogDirRejectedException(
          "%s is formatted with the directory id %s, not with %s. Nothing was changed; use that id, or choose another directory."
              .formatted(dir.path(), found.get().directoryId(), directoryId));
    }
  }

  private static void writeMetadata(
      Directory dir, int nodeId, Uuid directoryId, InitialVoters voters, Clock clock)
      throws IOException {
    switch (voters) {
      case InitialVoters.Standalone standalone -> {
        try (SingleVoterLog log = new SingleVoterLog(dir, nodeId, directoryId, clock)) {
          MetadataBootstrap.writeIfMissing(
              log,
              MetadataBootstrap.records(standalone.properties(), BootstrapRecords.read(dir)),
              batch -> {});
        }
      }
      case InitialVoters.SelfOnly selfOnly -> {
        QuorumVoter self = new QuorumVoter(nodeId, directoryId, selfOnly.address());
        writeVoters(dir, List.of(self), selfOnly.listenerName(), clock);
      }
      case InitialVoters.Listed list -> writeVoters(dir, list.voters(), list.listenerName(), clock);
      case InitialVoters.Unknown _ -> {}
    }
  }

  /** Writes the initial voters, unless a metadata log already exists. */
  private static void writeVoters(
      Directory dir, List<QuorumVoter> voters, String listenerName, Clock clock)
      throws IOException {
    if (!hasMetadataLog(dir, SingleVoterLog.LOG_ID.dirName())) {
      QuorumBootstrap.write(dir, voters, listenerName, clock.wallMs());
    }
  }

  /**
   * Reads the identities of a node's log directories, in order. Throws {@link
   * LogDirRejectedException} if one is unformatted or belongs to another node or cluster.
   */
  public static List<LogDirIdentity> load(List<Directory> dirs, int nodeId) throws IOException {
    List<LogDirIdentity> identities = new ArrayList<>();
    for (Directory dir : dirs) {
      LogDirIdentity.requireNoInterruptedRestore(dir);
      LogDirIdentity identity = LogDirIdentity.read(dir).orElse(null);
      if (identity == null) {
        throw new LogDirRejectedException(
            hasPartitions(dir)
                ? "%s contains partitions, but %s is missing: restore that file from a backup."
                    .formatted(dir.path(), LogDirIdentity.FILE)
                : "%s is not formatted: run 'tidemark format' with the same configuration first%s."
                    .formatted(dir.path(), mountHint(dirs, dir)));
      }
      String clusterId =
          identities.isEmpty() ? identity.clusterId() : identities.get(0).clusterId();
      requireOwnedBy(dir, identity, clusterId, nodeId);
      for (LogDirIdentity other : identities) {
        if (other.directoryId().equals(identity.directoryId())) {
          throw new LogDirRejectedException(
              "%s has the same directory id as another entry of log.dirs: it is a copy; remove it from log.dirs."
                  .formatted(dir.path()));
        }
      }
      identities.add(identity);
    }
    return identities;
  }

  /**
   * Brings a directory of an earlier release to this one's format. The version is raised first,
   * since that release would ignore a manifest. Can be repeated after a crash.
   */
  public static void migrate(Directory dir, LogDirIdentity identity) throws IOException {
    if (identity.formatVersion() < LogDirIdentity.FORMAT) {
      LogDirIdentity.raiseFormat(dir, LogDirIdentity.FORMAT);
    }
    CleanerCheckpoint.importOldFile(dir);
  }

  /** Whether no broker has used the directory since it was formatted. */
  public static boolean isUnused(Directory directory) throws IOException {
    return !directory.exists(LogDirCheckpoint.FILE) && !hasPartitions(directory);
  }

  private static boolean hasPartitions(Directory dir) {
    try {
      for (String name : dir.list()) {
        if (name.matches(".+-\\d+") && dir.isDirectory(name)) {
          return true;
        }
      }
      return false;
    } catch (IOException e) {
      return false; // most likely the directory does not exist
    }
  }

  /**
   * A hint for the error about an unformatted directory. If other log directories are formatted,
   * this one is probably an unmounted disk.
   */
  private static String mountHint(List<Directory> dirs, Directory empty) throws IOException {
    for (Directory dir : dirs) {
      if (!dir.path().equals(empty.path()) && dir.exists(LogDirIdentity.FILE)) {
        return "; but if it had data, its disk is not mounted: mount it instead";
      }
    }
    return "; but if it had data, mount its disk instead; for a controller of an existing cluster, "
        + QuorumBootstrap.SEE_RUNBOOK;
  }

  /**
   * Throws {@link LogDirRejectedException} if the metadata log belongs to another node or cluster,
   * is not in the first directory, or is missing although there are partitions. The node would
   * otherwise start as an empty cluster and treat its own data as stray.
   *
   * @param canFetch whether the node can fetch a missing metadata log from the quorum
   */
  public static void requireMetadataLog(List<Directory> dirs, boolean canFetch) throws IOException {
    String log = SingleVoterLog.LOG_ID.dirName();
    if (hasMetadataLog(dirs.get(0), log)) {
      LogDirIdentity identity = LogDirIdentity.read(dirs.get(0)).orElseThrow();
      MetadataOwner.require(dirs.get(0), dirs.get(0).directory(log), identity);
      return;
    }
    for (Directory dir : dirs) {
      if (hasMetadataLog(dir, log)) {
        throw new LogDirRejectedException(
            "The metadata log is in %s, but log.dirs starts with %s, and metadata.log.dir has no effect: put %s first in log.dirs."
                .formatted(dir.path(), dirs.get(0).path(), dir.path()));
      }
    }
    if (canFetch) {
      return;
    }
    for (Directory dir : dirs) {
      for (String name : dir.list()) {
        if (name.matches(".+-\\d+") && !name.equals(log) && dir.isDirectory(name)) {
          throw new LogDirRejectedException(
              "%s/%s is missing or empty, though %s contains %s. The topics are unknown without the metadata log. For one controller of several, %s. Otherwise restore all log directories of every node from a backup, which loses the records written since, or start with empty directories."
                  .formatted(dirs.get(0).path(), log, dir.path(), name, RefetchMarker.SEE_RUNBOOK));
        }
      }
    }
  }

  private static boolean hasMetadataLog(Directory dir, String log) throws IOException {
    return dir.exists(log)
        && dir.directory(log).list().stream()
            .anyMatch(name -> name.endsWith(".log") || name.endsWith(".checkpoint"));
  }

  private static void requireOwnedBy(
      Directory dir, LogDirIdentity identity, String clusterId, int nodeId) {
    if (!identity.clusterId().equals(clusterId)) {
      throw new LogDirRejectedException(
          "%s belongs to cluster %s, not to %s. Nothing was changed; choose another directory."
              .formatted(dir.path(), identity.clusterId(), clusterId));
    }
    if (identity.nodeId() != nodeId) {
      throw new LogDirRejectedException(
          "%s belongs to node %d, but node.id is %d. Nothing was changed; set node.id=%d or choose another directory."
              .formatted(dir.path(), identity.nodeId(), nodeId, identity.nodeId()));
    }
  }
}
