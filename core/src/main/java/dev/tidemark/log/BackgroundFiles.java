package dev.tidemark.log;

import static java.util.Objects.requireNonNull;

import dev.tidemark.env.Background;
import dev.tidemark.env.Directory;
import dev.tidemark.env.Probe;
import dev.tidemark.env.Reply;
import dev.tidemark.log.file.DeferredRenames;
import dev.tidemark.log.file.FileNames;
import dev.tidemark.log.file.ForwardingDirectory;
import dev.tidemark.log.manifest.LogEditor;
import dev.tidemark.log.segment.Segment;
import dev.tidemark.shard.Failures;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Runs a served log's rolls and segment renames in the background, because a file system can stall
 * such calls for seconds. An operation that cannot wait for one runs it on the shard instead, or
 * blocks until it has run. Owned by the log's shard.
 */
final class BackgroundFiles {
  private static final Logger LOG = LoggerFactory.getLogger(BackgroundFiles.class);

  private static final String MANIFESTS = "manifests";

  enum Renaming {
    RETENTION,
    COMPACTION,
    TRUNCATION,
    REINDEXING
  }

  private final PartitionLog log;
  private final LogStatus status;
  private final Background background;
  private @Nullable SegmentRoll roll;
  private @Nullable SegmentRoll abandoned;
  private @Nullable Segment overfilled;
  private @Nullable TxnIndexRepair txnIndexRepair;
  private boolean isCommitting;

  /** The number of truncations, and of those whose renames any thread has completed. */
  private int truncations;

  private volatile int renamedTruncations;

  BackgroundFiles(PartitionLog log, LogStatus status, Background background) {
    this.log = log;
    this.status = status;
    this.background = background;
  }

  /** Commits the edits that nothing waits for. After a failure, a later commit includes them. */
  void commitManifest() {
    LogEditor manifest = log.manifest();
    if (isCommitting || manifest.isCommitted() || status.isClosedOrFailed()) {
      return;
    }
    background.run(
        MANIFESTS,
        () -> {
          manifest.commit();
          return manifest;
        },
        Reply.whenDone(failure -> {
          isCommitting = false;
          if (failure == null) {
            commitManifest();
          } else if (!status.isClosedOrFailed()) {
            warnOfManifest(failure);
          }
        }));
    isCommitting = true;
  }

  private void warnOfManifest(Throwable failure) {
    String message =
        failure.getMessage()
            + "; check the disk, because a new replica stays outside the ISR without its manifest";
    status.failureLog().warn("Writing the manifest", new IOException(message, failure));
  }

  TxnIndexRepair txnIndexRepair() {
    if (txnIndexRepair == null) {
      txnIndexRepair = new TxnIndexRepair(log, background);
    }
    return txnIndexRepair;
  }

  boolean isRolling() {
    return roll != null;
  }

  void startRoll(long baseOffset) throws IOException {
    SegmentRoll started = new SegmentRoll(log.state(), baseOffset);
    background.run(
        PartitionLog.SEGMENTS,
        () -> {
          started.writeFiles();
          return started;
        },
        Reply.whenDone(failure -> onRollWritten(started, failure)));
    roll = started;
  }

  /** The active segment takes an append that was due for the next one, but could not wait. */
  void onOverfilled(Segment active) {
    overfilled = active;
  }

  /** Starts the roll that such an append has skipped. A failure fails the log. */
  void rollIfOverfilled() {
    LogState state = log.state();
    if (overfilled == null || roll != null || state.flushes.isTruncationPending()) {
      return;
    }
    boolean isDue = overfilled == state.segments.active() && overfilled.size() > 0;
    overfilled = null;
    if (isDue && !status.isClosedOrFailed()) {
      try {
        status.guard(
            "roll",
            () -> {
              log.activity().touch();
              startRoll(state.logEndOffset());
            });
      } catch (IOException e) {
        IOException _ = status.failed("roll", e);
      }
    }
  }

  /** Runs {@code action} in a later event, once the current roll has succeeded or failed. */
  void afterRoll(Runnable action) {
    requireNonNull(roll, "no roll is in progress").waiters.add(action);
  }

  private void onRollWritten(SegmentRoll written, @Nullable Throwable failure) {
    try {
      if (roll == written) {
        if (failure instanceof RuntimeException bug) {
          onBug("roll", bug);
        }
        finish(written);
      }
    } finally {
      Failures.notifyEach(written.waiters, Runnable::run);
    }
  }

  private void onBug(String operation, RuntimeException bug) {
    LOG.error("The {} of {} failed", operation, log.id(), status.failUnexpectedly(operation, bug));
  }

  /**
   * Completes a roll that is in progress, without waiting for its reply. A failure fails the log.
   */
  void finishRoll() {
    if (roll != null) {
      Probe.ROLL_FINISHED_ON_SHARD.reached();
      finish(roll);
    }
  }

  /** See {@link LogRolls#abandonRoll}. */
  void abandonRoll(Consumer<Runnable> later) {
    if (roll != null) {
      List<Runnable> waiters = List.copyOf(roll.waiters);
      roll.waiters.clear();
      abandoned = roll;
      roll = null;
      log.state().abandonRoll();
      later.accept(() -> Failures.notifyEach(waiters, Runnable::run));
    }
  }

  /** Blocks until an abandoned roll can change no file. Runs on the thread that closes the log. */
  void discardAbandonedRoll() throws IOException {
    if (abandoned != null) {
      abandoned.discard();
    }
  }

  private void finish(SegmentRoll started) {
    roll = null;
    try {
      status.guard(
          "roll",
          () -> {
            started.finish();
            log.activity().touch();
          });
    } catch (IOException e) {
      IOException _ = status.failed("roll", e);
    }
  }

  /** Starts renames that the log's state already reflects. A failure fails the log. */
  void rename(Renaming operation, List<Segment> segments, DeferredRenames.Step step) {
    DeferredRenames dir = log.state().dir;
    List<String> names = new ArrayList<>();
    segments.forEach(segment -> names.add(FileNames.of(segment.baseOffset(), "")));
    if (operation == Renaming.TRUNCATION) {
      names.add(FileNames.EPOCHS);
      int number = ++truncations;
      dir.defer(
          names,
          files -> {
            step.run(new WithProgress(files));
            renamedTruncations = number;
          });
    } else {
      dir.defer(names, files -> step.run(new WithProgress(files)));
    }
    boolean syncsEpochs = operation == Renaming.RETENTION && log.state().hasDeletedUnsyncedEpoch();
    background.run(
        PartitionLog.SEGMENTS,
        () -> {
          try {
            if (syncsEpochs) {
              dir.syncAhead(FileNames.EPOCHS);
            }
          } finally {
            dir.finish();
          }
          return dir;
        },
        Reply.onFailure(failure -> onRenameFailed(operation, failure)));
  }

  /** One step may rename thousands of segments, which a slow disk cannot do within one timeout. */
  private final class WithProgress extends ForwardingDirectory {
    private static final int CALLS_PER_REPORT = 100;

    private int calls;

    WithProgress(Directory dir) {
      super(dir);
    }

    @Override
    protected Directory ready() {
      if (++calls % CALLS_PER_REPORT == 0) {
        background.onProgress();
      }
      return dir;
    }
  }

  /** Grants a long task another I/O timeout. Any thread may call this. */
  void onProgress() {
    background.onProgress();
  }

  /** Whether a failed rename has stopped a truncation, whichever operation noticed that first. */
  boolean hasInterruptedTruncation() {
    return renamedTruncations != truncations && log.state().dir.hasFailed();
  }

  private void onRenameFailed(Renaming operation, Throwable failure) {
    String name = operation.name().toLowerCase(Locale.ROOT);
    if (operation == Renaming.TRUNCATION) {
      status.onTruncationFailed();
    }
    if (failure instanceof RuntimeException bug) {
      onBug(name, bug);
    }
    IOException cause = new IOException(failure.getMessage(), failure);
    // Only retention leaves no segment in the log whose files may not match.
    IOException _ =
        operation == Renaming.RETENTION
            ? status.failed(name, cause)
            : status.failedHalfway(name, cause);
  }
}
