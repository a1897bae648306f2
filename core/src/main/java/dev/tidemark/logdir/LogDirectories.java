package dev.tidemark.logdir;

import dev.tidemark.env.Clock;
import dev.tidemark.env.Directory;
import dev.tidemark.env.Randomness;
import dev.tidemark.metadata.MetadataBootstrap;
import dev.tidemark.metadata.RandomIds;
import dev.tidemark.quorum.BootstrapRecords;
import dev.tidemark.quorum.QuorumBootstrap;
import dev.tidemark.quorum.QuorumVoter;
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
  public static boolean areUnformatted(List<Directory> folders) throws IOException {
    for (Directory folder : folders) {
      if (LogDirIdentity.read(folder).isPresent()) {
        return false;
      }
    }
    return true;
  }

  public static String newClusterId(Randomness randomness) {
    return RandomIds.next(randomness).toString();
  }

  /** Formats empty directories for a node, and bootstraps the metadata log in the first. Directories that already belong to the node are kept, so that an interrupted format can be run again. Throws {@link LogDirRejectedException}. */
  public static List<LogDirIdentity> format(
      List<Directory> folders,
      String clusterId,
      int nodeId,
      InitialVoters voters,
      Randomness randomness,
      Clock clock)
      throws IOException {
    return format(folders, clusterId, nodeId, voters, List.of(), randomness, clock);
  }

  /** Formats the directories, with additional bootstrap records for a new cluster's metadata log. */
  public static List<LogDirIdentity> format(
      List<Directory> folders,
      String clusterId,
      int nodeId,
      InitialVoters voters,
      List<ApiMessageAndVersion> records,
      Randomness randomness,
      Clock clock)
      throws IOException {
    List<Optional<LogDirIdentity>> found = new ArrayList<>();
    for (Directory folder : folders) {
      folder.create();
      Optional<LogDirIdentity> identity = LogDirIdentity.read(folder);
      if (identity.isPresent()) {
        refuseForeign(folder, identity.get(), clusterId, nodeId);
      } else {
        LogDirIdentity.refuseContent(folder);
      }
      found.add(identity);
    }
    Uuid metadataFolder = metadataFolderId(voters, nodeId, randomness);
    refuseOtherDirectory(folders.get(0), found.get(0), voters, metadataFolder);
    List<LogDirIdentity> identities = new ArrayList<>();
    for (int i = 0; i < folders.size(); i++) {
      LogDirIdentity identity = found.get(i).orElse(null);
      if (identity == null) {
        Uuid directoryId = i == 0 ? metadataFolder : RandomIds.next(randomness);
        identity =
            new LogDirIdentity(clusterId, nodeId, directoryId, LogDirIdentity.CURRENT_FORMAT);
        identity.write(folders.get(i));
      }
      identities.add(identity);
    }
    boolean canFetch = voters instanceof InitialVoters.Unknown;
    requireMetadataLog(folders, canFetch);
    BootstrapRecords.write(folders.get(0), records, clock.wallMs());
    writeMetadata(folders.get(0), nodeId, identities.get(0).directoryId(), voters, clock);
    requireMetadataLog(folders, canFetch);
    return identities;
  }

  private static Uuid metadataFolderId(InitialVoters voters, int nodeId, Randomness randomness) {
    Uuid listed = voters instanceof InitialVoters.Listed list ? list.directoryId(nodeId) : null;
    return listed == null ? RandomIds.next(randomness) : listed;
  }

  private static void refuseOtherDirectory(
      Directory folder, Optional<LogDirIdentity> found, InitialVoters voters, Uuid directoryId) {
    if (voters instanceof InitialVoters.Listed
        && found.isPresent()
        && !found.get().directoryId().equals(directoryId)) {
      throw new LogDirRejectedException(
          "%s is formatted with the directory id %s, not with %s. Nothing was changed; use that id, or choose another directory."
              .formatted(folder.path(), found.get().directoryId(), directoryId));
    }
  }

  private static void writeMetadata(
      Directory folder, int nodeId, Uuid directoryId, InitialVoters voters, Clock clock)
      throws IOException {
    if (voters instanceof InitialVoters.Alone alone) {
      try (SingleVoterLog log = new SingleVoterLog(folder, nodeId, directoryId, clock)) {
        MetadataBootstrap.writeIfMissing(
            log,
            MetadataBootstrap.records(alone.properties(), BootstrapRecords.read(folder)),
            batch -> {});
      }
    } else if (voters instanceof InitialVoters.Itself itself) {
      QuorumVoter self = new QuorumVoter(nodeId, directoryId, itself.address());
      writeVoters(folder, List.of(self), itself.listenerName(), clock);
    } else if (voters instanceof InitialVoters.Listed list) {
      writeVoters(folder, list.voters(), list.listenerName(), clock);
    }
  }

  /** An existing metadata log takes precedence over the initial voters. */
  private static void writeVoters(
      Directory folder, List<QuorumVoter> voters, String listenerName, Clock clock)
      throws IOException {
    if (!holdsMetadata(folder, SingleVoterLog.LOG_ID.folderName())) {
      QuorumBootstrap.write(folder, voters, listenerName, clock.wallMs());
    }
  }

  /** Reads the identities of a node's log directories, in order. Throws {@link LogDirRejectedException} if one is unformatted or belongs to another node or cluster. */
  public static List<LogDirIdentity> load(List<Directory> folders, int nodeId) throws IOException {
    List<LogDirIdentity> identities = new ArrayList<>();
    for (Directory folder : folders) {
      LogDirIdentity identity = LogDirIdentity.read(folder).orElse(null);
      if (identity == null) {
        throw new LogDirRejectedException(
            holdsPartitions(folder)
                ? "%s contains partitions, but %s is missing: restore that file from a backup."
                    .formatted(folder.path(), LogDirIdentity.FILE)
                : "%s is not formatted: run 'tidemark format' with the same configuration first%s."
                    .formatted(folder.path(), mountHint(folders, folder)));
      }
      String clusterId =
          identities.isEmpty() ? identity.clusterId() : identities.get(0).clusterId();
      refuseForeign(folder, identity, clusterId, nodeId);
      for (LogDirIdentity other : identities) {
        if (other.directoryId().equals(identity.directoryId())) {
          throw new LogDirRejectedException(
              "%s has the same directory id as another entry of log.dirs: it is a copy; remove it from log.dirs."
                  .formatted(folder.path()));
        }
      }
      identities.add(identity);
    }
    return identities;
  }

  /** Whether no broker has used the directory since it was formatted. */
  public static boolean isUnused(Directory directory) throws IOException {
    return !directory.exists(LogDirCheckpoint.FILE) && !holdsPartitions(directory);
  }

  private static boolean holdsPartitions(Directory folder) {
    try {
      for (String name : folder.list()) {
        if (name.matches(".+-\\d+") && folder.isDirectory(name)) {
          return true;
        }
      }
      return false;
    } catch (IOException e) {
      return false; // most likely the directory does not exist
    }
  }

  /** An empty directory next to formatted ones is probably an unmounted disk. */
  private static String mountHint(List<Directory> folders, Directory empty) throws IOException {
    for (Directory folder : folders) {
      if (!folder.path().equals(empty.path()) && folder.exists(LogDirIdentity.FILE)) {
        return "; but if it had data, its disk is not mounted: mount it instead";
      }
    }
    return "; for a controller of an existing cluster, " + QuorumBootstrap.SEE_RUNBOOK;
  }

  /**
 * Throws {@link LogDirRejectedException} if the metadata log belongs to another node or cluster, is not in the first directory, or is missing although there are partitions. The node would otherwise start as an empty cluster and treat its own data as stray.
 *
 * @param canFetch whether the node can fetch a missing metadata log from the quorum
 */
  public static void requireMetadataLog(List<Directory> folders, boolean canFetch)
      throws IOException {
    String log = SingleVoterLog.LOG_ID.folderName();
    if (holdsMetadata(folders.get(0), log)) {
      LogDirIdentity identity = LogDirIdentity.read(folders.get(0)).orElseThrow();
      MetadataOwner.require(folders.get(0), folders.get(0).directory(log), identity);
      return;
    }
    for (Directory folder : folders) {
      if (holdsMetadata(folder, log)) {
        throw new LogDirRejectedException(
            "The metadata log is in %s, but log.dirs starts with %s, and metadata.log.dir has no effect: put %s first in log.dirs."
                .formatted(folder.path(), folders.get(0).path(), folder.path()));
      }
    }
    if (canFetch) {
      return;
    }
    for (Directory folder : folders) {
      for (String name : folder.list()) {
        if (name.matches(".+-\\d+") && !name.equals(log) && folder.isDirectory(name)) {
          throw new LogDirRejectedException(
              "%s/%s is missing or empty, though %s contains %s. The topics are unknown without the metadata log; restore it from a backup, or start with empty directories."
                  .formatted(folders.get(0).path(), log, folder.path(), name));
        }
      }
    }
  }

  private static boolean holdsMetadata(Directory folder, String log) throws IOException {
    return folder.exists(log)
        && folder.directory(log).list().stream()
            .anyMatch(name -> name.endsWith(".log") || name.endsWith(".checkpoint"));
  }

  private static void refuseForeign(
      Directory folder, LogDirIdentity identity, String clusterId, int nodeId) {
    if (!identity.clusterId().equals(clusterId)) {
      throw new LogDirRejectedException(
          "%s belongs to cluster %s, not to %s. Nothing was changed; choose another directory."
              .formatted(folder.path(), identity.clusterId(), clusterId));
    }
    if (identity.nodeId() != nodeId) {
      throw new LogDirRejectedException(
          "%s belongs to node %d, but node.id is %d. Nothing was changed; set node.id=%d or choose another directory."
              .formatted(folder.path(), identity.nodeId(), nodeId, identity.nodeId()));
    }
  }
}
