package dev.tidemark.api;

import dev.tidemark.env.Reply;
import dev.tidemark.logdir.LogDirProbe;
import dev.tidemark.logdir.LogDirStatus;
import dev.tidemark.topic.SpaceForPartitions;
import java.util.ArrayList;
import java.util.List;
import java.util.function.Consumer;
import java.util.function.Supplier;
import org.apache.kafka.common.errors.KafkaStorageException;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Checks the online log directories for free space in parallel. The check passes if any directory
 * has enough space.
 */
public final class FreeSpaceCheck implements SpaceForPartitions {
  private static final Logger LOG = LoggerFactory.getLogger(FreeSpaceCheck.class);

  private final int nodeId;
  private final Supplier<List<LogDirStatus>> dirs;
  private final Runnable whenFailed;

  /**
   * {@code whenFailed} runs if every directory fails the check and at least one failure is not a
   * lack of space, since that directory may be offline.
   */
  public FreeSpaceCheck(int nodeId, Supplier<List<LogDirStatus>> dirs, Runnable whenFailed) {
    this.nodeId = nodeId;
    this.dirs = dirs;
    this.whenFailed = whenFailed;
  }

  @Override
  public void check(Runnable onAvailable, Consumer<KafkaStorageException> onUnavailable) {
    List<LogDirStatus> online = dirs.get().stream().filter(LogDirStatus::online).toList();
    Results results = new Results(online.size(), onAvailable, onUnavailable);
    for (LogDirStatus dir : online) {
      dir.work()
          .run(
              "room",
              () -> {
                LogDirProbe.requireFreeSpace(dir.directory());
                return dir;
              },
              Reply.whenDone(failure -> results.add(failure)));
    }
  }

  /** Collects the results of the checks. */
  private final class Results {
    private final Runnable onAvailable;
    private final Consumer<KafkaStorageException> onUnavailable;
    private final List<String> failures = new ArrayList<>();
    private int remaining;
    private boolean completed;
    private boolean hasIoError;

    Results(int remaining, Runnable onAvailable, Consumer<KafkaStorageException> onUnavailable) {
      this.remaining = remaining;
      this.onAvailable = onAvailable;
      this.onUnavailable = onUnavailable;
    }

    void add(@Nullable Throwable failure) {
      remaining--;
      if (completed) {
        return;
      }
      if (failure == null) {
        completed = true;
        onAvailable.run();
        return;
      }
      failures.add(String.valueOf(failure.getMessage()));
      hasIoError |= !(failure instanceof LogDirProbe.LogDirFullException);
      if (remaining == 0) {
        completed = true;
        String reason = String.join("; ", failures);
        LOG.warn("Rejected new partitions: {}", reason);
        if (hasIoError) {
          whenFailed.run();
        }
        onUnavailable.accept(
            new KafkaStorageException(
                "Broker %d has no space for new partitions, so nothing was created: %s"
                    .formatted(nodeId, reason)));
      }
    }
  }
}
