package dev.tidemark.api;

import dev.tidemark.logdir.LogDirProbe;
import dev.tidemark.logdir.LogDirStatus;
import java.util.ArrayList;
import java.util.List;
import java.util.function.Consumer;
import java.util.function.Supplier;
import org.apache.kafka.common.errors.KafkaStorageException;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Checks the online log directories for free space in parallel. One with enough space suffices. */
public final class FreeSpaceCheck implements SpaceForPartitions {
  private static final Logger LOG = LoggerFactory.getLogger(FreeSpaceCheck.class);

  private final int nodeId;
  private final Supplier<List<LogDirStatus>> dirs;
  private final Runnable whenFailed;

  /** {@code whenFailed} runs if all checks fail and the last one not for lack of space, since the directories may be offline. */
  public FreeSpaceCheck(int nodeId, Supplier<List<LogDirStatus>> dirs, Runnable whenFailed) {
    this.nodeId = nodeId;
    this.dirs = dirs;
    this.whenFailed = whenFailed;
  }

  @Override
  public void check(Runnable ifSo, Consumer<KafkaStorageException> ifNot) {
    List<LogDirStatus> online = dirs.get().stream().filter(LogDirStatus::online).toList();
    Answers answers = new Answers(online.size(), ifSo, ifNot);
    for (LogDirStatus dir : online) {
      dir.work()
          .run(
              "room",
              () -> {
                LogDirProbe.requireRoom(dir.directory());
                return dir;
              },
              (found, failure) -> answers.add(failure));
    }
  }

  /** Collects the results of the checks. */
  private final class Answers {
    private final Runnable ifSo;
    private final Consumer<KafkaStorageException> ifNot;
    private final List<String> refusals = new ArrayList<>();
    private int missing;
    private boolean told;

    Answers(int missing, Runnable ifSo, Consumer<KafkaStorageException> ifNot) {
      this.missing = missing;
      this.ifSo = ifSo;
      this.ifNot = ifNot;
    }

    void add(@Nullable Throwable failure) {
      missing--;
      if (told) {
        return;
      }
      if (failure == null) {
        told = true;
        ifSo.run();
        return;
      }
      refusals.add(String.valueOf(failure.getMessage()));
      if (missing == 0) {
        told = true;
        String why = String.join("; ", refusals);
        LOG.warn("Rejected new partitions: {}", why);
        if (!(failure instanceof LogDirProbe.FolderFull)) {
          whenFailed.run();
        }
        ifNot.accept(
            new KafkaStorageException(
                "Broker %d has no space for new partitions, so nothing was created: %s"
                    .formatted(nodeId, why)));
      }
    }
  }
}
