package dev.tidemark.logdir;

import dev.tidemark.env.Background;
import dev.tidemark.env.Directory;
import dev.tidemark.env.Timers;
import dev.tidemark.log.LogId;
import dev.tidemark.replica.LostTails;
import java.io.IOException;
import java.util.List;
import java.util.function.Function;
import org.apache.kafka.common.Uuid;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Deletes folders of partitions: the name is free at once, the data goes later and in the
 * background. Owned by the data shard.
 */
public final class DirectoryDeletion {
  private static final Logger LOG = LoggerFactory.getLogger(DirectoryDeletion.class);

  private final Timers timers;
  private final Function<LogDirectory, Background> works;

  /** {@code works}: where slow work on a folder goes. */
  public DirectoryDeletion(Timers timers, Function<LogDirectory, Background> works) {
    this.timers = timers;
    this.works = works;
  }

  /**
   * Deletes the folder of a partition, {@code delayMs} after its name is free.
   *
   * @param isLeft others have the partition now: its lost tails stay
   */
  public void delete(LogDirectory folder, LogId id, boolean isLeft, long delayMs) {
    try {
      String renamed = isLeft ? folder.renameForLeaving(id) : folder.renameForDeletion(id);
      deleteLater(folder, renamed, delayMs);
      LOG.info("Deleted the log of {}; its files go in a moment", id);
    } catch (IOException e) {
      LOG.error("The log of {} cannot be deleted; its folder stays", id, e);
    }
  }

  /** Deletes a folder that has no partition's name any more. */
  public void deleteLater(LogDirectory folder, String name, long delayMs) {
    timers.schedule(delayMs, () -> delete(folder, name));
  }

  private void delete(LogDirectory folder, String name) {
    Directory directory = folder.directory();
    works
        .apply(folder)
        .run(
            "delete",
            () -> {
              LostTailDirectory.deleteRest(directory, name);
              return name;
            },
            (done, failure) -> {
              if (failure != null) {
                LOG.error("{}/{} cannot be deleted", directory.path(), name, failure);
              }
            });
  }

  /** What partitions of deleted topics had left of lost tails goes too. */
  public void deleteLostTails(LogDirectory folder, List<Uuid> topicIds) {
    Directory directory = folder.directory();
    works
        .apply(folder)
        .run(
            LostTails.QUEUE,
            () -> {
              LostTailDirectory.deleteAllOf(topicIds, directory);
              return directory;
            },
            (done, failure) -> {
              if (failure != null) {
                LOG.error("Lost tails in {} cannot be deleted", directory.path(), failure);
              }
            });
  }
}
