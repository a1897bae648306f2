package dev.tidemark.cli.backup.load;

import dev.tidemark.cli.backup.store.BackupDirectory;
import dev.tidemark.cli.backup.store.Chunk;
import dev.tidemark.cli.backup.store.ChunkFiles;
import dev.tidemark.cli.backup.store.DamagedFileException;
import dev.tidemark.cli.backup.store.SavedTopic;
import dev.tidemark.cli.backup.transfer.ClusterAccess;
import dev.tidemark.cli.backup.transfer.ClusterException;
import dev.tidemark.cli.backup.transfer.Progress;
import dev.tidemark.cli.common.CommandException;
import java.io.IOException;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.atomic.AtomicLong;
import org.apache.kafka.clients.admin.RecordsToDelete;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.config.TopicConfig;

/**
 * Reads the records of a restore twice: to verify them and find the transactions that did not
 * commit, and to load them. From a bucket, each pass is a download.
 */
final class RecordsRestore {
  /** About 20 MB. The copies of further partitions are read a third time. */
  private static final long MAX_KEPT_TRANSACTIONS = 100_000;

  private final ClusterAccess cluster;
  private final BackupDirectory directory;
  private final RestoreOptions options;
  private final Map<TopicPartition, Uncommitted> verified = new ConcurrentHashMap<>();
  private final AtomicLong transactions = new AtomicLong();

  RecordsRestore(ClusterAccess cluster, BackupDirectory directory, RestoreOptions options) {
    this.cluster = cluster;
    this.directory = directory;
    this.options = options;
  }

  /** Skips the chunks that an interrupted run has loaded. */
  void verify(List<TopicState> topics)
      throws IOException, CommandException, ClusterException, InterruptedException {
    Progress progress = new Progress("Verifying", 0, 0);
    List<ClusterAccess.Task> tasks = new ArrayList<>();
    Map<IOException, TopicPartition> damaged = new ConcurrentHashMap<>();
    for (TopicState state : topics) {
      for (TopicPartition partition : state.topic().partitions()) {
        SavedTopic.Partition saved = state.topic().copyOf(partition);
        long fromOffset = state.endOffsets().getOrDefault(partition, 0L);
        progress.expect(Chunk.bytesOf(Uncommitted.chunksAfter(saved, fromOffset)));
        tasks.add(_ -> {
          try {
            keep(
                partition,
                Uncommitted.in(filesOf(state.topic(), partition), saved, fromOffset, progress));
          } catch (DamagedFileException e) {
            damaged.put(e, new TopicPartition(state.topic().saved().name(), partition.partition()));
            throw e;
          }
        });
      }
    }
    try {
      runAll(tasks, topics);
    } catch (DamagedFileException e) {
      throw CommandException.failed(
          "nothing is restored, because of damage in %s: %s; 'tidemark backup --verify %s' shows which other --generation or --topic is intact"
              .formatted(damaged.get(e), e.getMessage(), options.source()));
    }
  }

  private void keep(TopicPartition partition, Uncommitted found) {
    int count = found.transactions();
    if (count == 0 || transactions.addAndGet(count) <= MAX_KEPT_TRANSACTIONS) {
      verified.put(partition, found);
    }
  }

  void load(List<TopicState> topics) throws IOException, ClusterException, InterruptedException {
    Progress progress = new Progress("Restoring", 0, options.bytesPerSecond());
    List<ClusterAccess.Task> tasks = new ArrayList<>();
    Map<TopicPartition, RecordsToDelete> starts = new HashMap<>();
    for (TopicState state : topics) {
      RestoredTopic topic = state.topic();
      progress.expect(topic.saved().bytes());
      for (TopicPartition partition : topic.partitions()) {
        SavedTopic.Partition saved = topic.copyOf(partition);
        tasks.add(leaders -> {
          var target = new LeaderTarget(leaders, cluster.retries, partition, topic.restoreId());
          new PartitionLoad(filesOf(topic, partition), saved, target, progress)
              .run(verified.remove(partition));
        });
        if (saved.startOffset() > 0) {
          starts.put(partition, RecordsToDelete.beforeOffset(saved.startOffset()));
        }
      }
    }
    runAll(tasks, topics);
    if (!starts.isEmpty()) {
      cluster.retries.call(
          "set the log start offsets", () -> cluster.admin.deleteRecords(starts).all().get());
    }
  }

  private ChunkFiles filesOf(RestoredTopic topic, TopicPartition partition) {
    return directory.partition(topic.saved().id(), partition.partition());
  }

  private void runAll(List<ClusterAccess.Task> tasks, List<TopicState> topics)
      throws IOException, ClusterException, InterruptedException {
    cluster.runAll(
        tasks,
        topics.stream()
            .map(one -> one.topic().saved().effective(TopicConfig.MAX_MESSAGE_BYTES_CONFIG)));
  }
}
