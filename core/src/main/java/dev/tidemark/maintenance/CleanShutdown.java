package dev.tidemark.maintenance;

import dev.tidemark.env.Shard;
import dev.tidemark.log.PartitionLog;
import dev.tidemark.log.common.LogId;
import dev.tidemark.logdir.LogCloser;
import dev.tidemark.logdir.LogDirectory;
import dev.tidemark.partition.Partitions;
import dev.tidemark.partition.hosting.HostedLogs;
import java.util.Collection;
import java.util.List;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Syncs and closes one shard's logs, and writes its last checkpoint. */
public final class CleanShutdown {
  private static final Logger LOG = LoggerFactory.getLogger(CleanShutdown.class);

  private final Shard data;
  private final Partitions partitions;
  private final HostedLogs hosted;
  private final Checkpoints checkpoints;
  private final Consumer<List<LogDirectory>> done;

  /** {@code done} gets the directories in which none of this shard's logs needs recovery. */
  public CleanShutdown(
      Shard data,
      Partitions partitions,
      HostedLogs hosted,
      Checkpoints checkpoints,
      Consumer<List<LogDirectory>> done) {
    this.data = data;
    this.partitions = partitions;
    this.hosted = hosted;
    this.checkpoints = checkpoints;
    this.done = done;
  }

  /**
   * Call once no sync is in progress.
   *
   * @param unclean logs whose state on disk is unknown
   */
  public void close(List<PartitionLog> open, List<PartitionLog> unclean) {
    LogCloser closer =
        new LogCloser(
            data,
            hosted.onlineLogDirs().stream().map(LogDirectory::directory).toList(),
            failure -> {
              if (failure != null) {
                LOG.error("Cannot close the logs cleanly; the next start recovers them", failure);
                done.accept(List.of());
              } else {
                checkpoints.writeAll(this::onCheckpointed);
              }
            });
    closer.close(open, unclean);
  }

  private void onCheckpointed(List<LogDirectory> written, @Nullable Throwable failure) {
    if (failure != null) {
      LOG.error("Cannot mark the log directories as cleanly shut down: {}", failure.getMessage());
    }
    // An offline partition was not recovered, so its log directory must not be marked clean.
    Collection<LogId> offline = partitions.offline();
    done.accept(
        written.stream().filter(logDir -> offline.stream().noneMatch(logDir::holds)).toList());
  }
}
