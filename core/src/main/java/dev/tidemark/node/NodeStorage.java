package dev.tidemark.node;

import static java.util.Objects.requireNonNull;

import dev.tidemark.config.BrokerConfig;
import dev.tidemark.env.Reply;
import dev.tidemark.env.Shard;
import dev.tidemark.log.common.LogConfig;
import dev.tidemark.logdir.AssignedLog;
import dev.tidemark.logdir.BrokerEpochFiles;
import dev.tidemark.logdir.LogDirWork;
import dev.tidemark.logdir.LogDirectory;
import dev.tidemark.logdir.LogDirectorySet;
import dev.tidemark.logdir.SharedQueues;
import dev.tidemark.logdir.StrayDirectories;
import dev.tidemark.maintenance.BrokerEpochWriter;
import dev.tidemark.maintenance.CleanerPermit;
import dev.tidemark.membership.LogDirStates;
import dev.tidemark.metadata.MetadataView;
import dev.tidemark.repair.scrub.RepairMemory;
import dev.tidemark.shard.Join;
import dev.tidemark.shard.ShardPlacement.Share;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import java.util.concurrent.atomic.AtomicReferenceArray;
import java.util.function.Consumer;
import java.util.function.LongSupplier;
import java.util.function.Predicate;
import java.util.stream.IntStream;
import org.apache.kafka.common.Uuid;
import org.apache.kafka.image.MetadataImage;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The storage state that all data shards of a node share. Callers first call {@link #prepare}, then
 * open each {@link ShardStorage}, later stop each of them, and finally call {@link #markClean}.
 * Owned by shard 0, except where a method says otherwise.
 */
final class NodeStorage {
  private static final Logger LOG = LoggerFactory.getLogger(NodeStorage.class);

  private final BrokerConfig config;
  private final List<Shard> shards;
  private final Shard first;
  private final LogDirectorySet directories;
  private final CleanerPermit cleanerPermit = new CleanerPermit();
  private final RepairMemory repairMemory = new RepairMemory();
  private final BrokerEpochWriter epochWriter;
  private final AtomicReferenceArray<@Nullable ShardStorage> storages;
  private volatile @Nullable Prepared prepared;

  /**
   * The result of {@link #prepare}.
   *
   * @param image the image that the directories were checked against; every shard opens its logs
   *     from it
   * @param deleted directories of deleted topics, which shard 0 removes later
   */
  record Prepared(MetadataImage image, List<StrayDirectories.Renamed> deleted) {}

  NodeStorage(
      BrokerConfig config,
      List<Shard> shards,
      List<LogDirectory> directories,
      LongSupplier brokerEpoch) {
    this.config = config;
    this.shards = List.copyOf(shards);
    this.first = shards.get(0);
    this.directories =
        new LogDirectorySet(directories, directories.size() < config.logDirs().size());
    this.storages = new AtomicReferenceArray<>(shards.size());
    this.epochWriter = new BrokerEpochWriter(first, shards.size(), this::writable, brokerEpoch);
  }

  /**
   * Stores the new broker epoch and sets stray directories aside, in the background.
   *
   * @param view shard 0's view, which holds this incarnation's registration
   */
  void prepare(MetadataView view, Runnable done, Consumer<Throwable> onFailure) {
    first.requireCurrent();
    if (!config.cluster().isStandalone()) {
      epochWriter.onRegistered(directories.all());
    }
    MetadataImage image = view.image();
    StrayDirectories strays = new StrayDirectories(directories, view.takeDeletions());
    LogConfig unused = LogConfig.defaults();
    first
        .background()
        .run(
            "prepare",
            () ->
                strays.run(
                    image, AssignedLog.allOf(image, config.nodeId(), Share.ALL, topic -> unused)),
            Reply.of(
                deleted -> {
                  prepared = new Prepared(image, deleted);
                  done.run();
                },
                onFailure));
  }

  /**
   * The log directories as the controller should see them. One counts as failed only if it is
   * offline on every shard, because the controller at once elects other leaders for the partitions
   * in it.
   */
  LogDirStates logDirStates() {
    List<Uuid> online = new ArrayList<>();
    List<Uuid> offline = new ArrayList<>();
    for (LogDirectory logDir : directories.all()) {
      boolean isOffline = onAllShards(storage -> storage.logs().isOffline(logDir));
      (isOffline ? offline : online).add(logDir.directoryId());
    }
    return new LogDirStates(online, offline);
  }

  /** Removes the journals and writes the clean shutdown markers, after every shard has stopped. */
  void markClean(long brokerEpoch, Runnable done) {
    first.requireCurrent();
    List<LogDirectory> clean =
        directories.all().stream()
            .filter(logDir -> onAllShards(storage -> storage.hasClosedCleanly(logDir)))
            .toList();
    Join join = Join.of(clean.size(), done);
    for (LogDirectory logDir : clean) {
      new SharedQueues(first, first, logDir.directory())
          .run(
              LogDirWork.CHECKPOINTS,
              () -> {
                boolean _ = logDir.journal().tryToRemove();
                BrokerEpochFiles.writeCleanMarker(logDir.directory(), brokerEpoch);
                return logDir;
              },
              Reply.whenDone(failure -> {
                if (failure != null) {
                  LOG.error("Failed to write the clean shutdown marker: {}", failure.getMessage());
                }
                join.arrive();
              }));
    }
  }

  private boolean onAllShards(Predicate<ShardStorage> condition) {
    return IntStream.range(0, shards.size())
        .mapToObj(storages::get)
        .allMatch(storage -> storage != null && condition.test(storage));
  }

  private List<LogDirectory> writable() {
    ShardStorage own = storages.get(0);
    return own != null && own.logs().isOpen() ? own.logs().onlineLogDirs() : List.of();
  }

  // --- for ShardStorage, on any shard ---

  BrokerConfig config() {
    return config;
  }

  Shard shard(int index) {
    return shards.get(index);
  }

  LogDirectorySet directories() {
    return directories;
  }

  CleanerPermit cleanerPermit() {
    return cleanerPermit;
  }

  RepairMemory repairMemory() {
    return repairMemory;
  }

  Prepared prepared() {
    return requireNonNull(prepared, "the log directories are not prepared");
  }

  void register(int index, ShardStorage storage) {
    storages.set(index, storage);
  }

  void onSyncedTopics(int index, Set<Uuid> topics) {
    if (index == 0) {
      epochWriter.onSynced(index, topics);
    } else {
      first.execute(() -> epochWriter.onSynced(index, topics));
    }
  }

  /** Notifies the other shards that shard {@code index} has detected a log directory failure. */
  void onDirectoryFailed(int index, LogDirectory logDir, String reason) {
    for (int other = 0; other < shards.size(); other++) {
      ShardStorage storage = storages.get(other);
      if (other != index && storage != null) {
        shards.get(other).execute(() -> storage.logs().onFailedElsewhere(logDir, reason));
      }
    }
  }
}
