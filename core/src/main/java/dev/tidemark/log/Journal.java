package dev.tidemark.log;

import static java.util.Objects.requireNonNull;

import dev.tidemark.env.Background;
import dev.tidemark.env.Directory;
import dev.tidemark.env.Probe;
import dev.tidemark.env.Randomness;
import dev.tidemark.env.Reply;
import dev.tidemark.env.Shard;
import dev.tidemark.log.journal.JournalEntry;
import dev.tidemark.shard.Failures;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Makes the appends of many logs durable with one sync, like BookKeeper's journal. The new batches
 * of all logs that wait are copied into one file, and only that file is synced. The segments are
 * synced later ({@link JournalSections}), and after a crash {@code JournalReplay} writes the
 * batches into them again. Each data shard has one journal for each log directory, and owns it.
 *
 * <p>The journal never fails a log. Whatever it cannot take, because it is full or has failed, is
 * flushed directly. See docs/internals/decisions/0042-one-journal-sync-for-many-partitions.md.
 */
public final class Journal {
  private static final Logger LOG = LoggerFactory.getLogger(Journal.class);

  /** The background queue of the journal's own writes. */
  public static final String QUEUE = "flush of the journal";

  /**
   * A log that waits alone needs one sync either way. From this size on, writing its batches twice
   * costs more than the file metadata that a direct sync adds.
   */
  private static final int DIRECT_SYNC_BYTES = 128 << 10;

  private static final long RETRY_MS = 5_000;
  private static final long FULL_WARNING_INTERVAL_MS = 600_000;

  /** What a journal needs from the log directory's owner. Replies run on the shard. */
  public interface Port {
    /** Creates the journal's file. Called when it is first needed, and again after a failure. */
    void create(Reply<JournalWriter> reply);

    /** Whether the shard still owns the log, and so may flush it. */
    boolean serves(PartitionLog log);

    /** Runs work in the queue of the log directory's flushes. */
    <T> void runWithFlushes(Background.Work<T> work, Reply<T> reply);

    /** Whether that queue has any work. */
    boolean isFlushing();
  }

  /** Receives the result of {@link LogSyncs#syncInJournal}. */
  @FunctionalInterface
  public interface Listener {
    /** If {@code isDurable} is false, the log must be flushed instead. */
    void onJournaled(boolean isDurable);
  }

  private static final class Waiter implements Runnable {
    final PartitionLog log;
    final Listener listener;
    @Nullable JournalCopy copy;

    Waiter(PartitionLog log, Listener listener) {
      this.log = log;
      this.listener = listener;
    }

    @Override
    public void run() {
      listener.onJournaled(copy != null);
    }
  }

  private record Open(
      JournalWriter writer, JournalSpace space, JournalSections sections, JournalUpkeep upkeep) {}

  private final Shard shard;
  private final Directory logDir;
  private final Background background;
  private final Randomness tokens;
  private final Port port;
  private @Nullable Open open;
  private List<Waiter> waiting = new ArrayList<>();
  private boolean lackedSpace;

  /** True while the file is being created, or a group is about to be written or being written. */
  private boolean isBusy;

  private boolean hasFailed;
  private boolean isStopped;
  private long retryAtMs = Long.MIN_VALUE;
  private long nextFullWarningMs = Long.MIN_VALUE;

  /** Does no I/O. {@code background} has the queues of {@code logDir}. */
  public Journal(Shard shard, Directory logDir, Background background, Port port) {
    this.shard = shard;
    this.logDir = logDir;
    this.background = background;
    this.tokens = shard.randomness().fork("journal of " + logDir.path());
    this.port = port;
  }

  /** Lets {@code log} use this journal whenever acknowledgements wait for its syncs. */
  public void attach(PartitionLog log) {
    log.state().flushes.useJournal(new JournaledAppends(log, this));
  }

  /** A mark for a log that is about to use the journal. */
  JournalMark newMark(PartitionLog log) {
    return new JournalMark(log, tokens.nextLong());
  }

  /** Adds a log to the next group. Returns false if it must be flushed instead. */
  boolean offer(PartitionLog log, Listener listener) {
    if (!isAvailable()) {
      return false;
    }
    if (open == null) {
      create();
    } else {
      writeSoon();
    }
    waiting.add(new Waiter(log, listener));
    return true;
  }

  private boolean isAvailable() {
    return !isStopped && (!hasFailed || shard.clock().monotonicMs() >= retryAtMs);
  }

  private void create() {
    if (!isBusy) {
      port.create(Reply.of(this::onCreated, this::onNotCreated));
      isBusy = true;
    }
  }

  private void onCreated(JournalWriter writer) {
    JournalSpace space = new JournalSpace(writer.capacityBytes());
    JournalSections sections =
        new JournalSections(
            logDir,
            writer,
            shard.timers(),
            port,
            end -> {
              space.release(end);
              writeSoon();
            });
    var upkeep =
        new JournalUpkeep(writer, space, sections, shard.timers(), background, this::onFailed);
    open = new Open(writer, space, sections, upkeep);
    if (isStopped) {
      upkeep.stop();
    }
    write();
  }

  private void onNotCreated(Throwable failure) {
    List<Waiter> waiters = takeWaiting();
    try {
      onFailed(failure);
    } finally {
      finish(waiters, false);
    }
  }

  private List<Waiter> takeWaiting() {
    List<Waiter> waiters = waiting;
    waiting = new ArrayList<>();
    return waiters;
  }

  /** Writes in a later event, so that one group has all partitions of a request. */
  private void writeSoon() {
    if (!isBusy) {
      shard.execute(this::write);
      isBusy = true;
    }
  }

  private void write() {
    Open journal = requireNonNull(open);
    List<Waiter> waiters = takeWaiting();
    JournalSpace.Group group = journal.space().newGroup();
    boolean isSubmitted = false;
    try {
      isSubmitted = isAvailable() && submit(journal, group, waiters);
    } finally {
      if (!isSubmitted) {
        release(group);
        finish(waiters, false);
      }
    }
  }

  private boolean submit(Open journal, JournalSpace.Group group, List<Waiter> waiters) {
    waiters.forEach(waiter -> waiter.copy = add(journal, group, waiter.log, waiters.size() == 1));
    if (group.slots().isEmpty()
        && !(journal.space().hasUnrecordedRelease() && journal.space().reserveEmpty(group))) {
      return false;
    }
    journal.upkeep().beforeWrite();
    background.run(
        QUEUE,
        () -> journal.writer().write(group),
        Reply.of(
            hadSpace -> onWritten(journal, group, waiters, hadSpace, null),
            failure -> onWritten(journal, group, waiters, false, failure)));
    return true;
  }

  private @Nullable JournalCopy add(
      Open journal, JournalSpace.Group group, PartitionLog log, boolean isAlone) {
    JournaledAppends appends = port.serves(log) ? log.state().flushes.journaled() : null;
    JournalEntry entry = appends == null ? null : appends.nextEntry();
    if (appends == null || entry == null || !journal.space().fitsInFrame(entry)) {
      return null;
    }
    // Behind another flush, a direct sync would be late, and so would each one after it.
    if (isAlone && entry.length() >= DIRECT_SYNC_BYTES && !port.isFlushing()) {
      return null;
    }
    if (!journal.space().reserve(group, entry)) {
      onFull(journal);
      return null;
    }
    try {
      JournalCopy copy = appends.copy(entry);
      group.slots().getLast().copies.add(copy);
      return copy;
    } catch (IOException e) {
      return null; // the flush reports it
    }
  }

  private void onFull(Open journal) {
    Probe.JOURNAL_FULL.reached();
    lackedSpace = true;
    long nowMs = shard.clock().monotonicMs();
    boolean isDiskLow = journal.writer().limitBytes() < journal.writer().capacityBytes();
    if (nowMs >= nextFullWarningMs && !isDiskLow) {
      nextFullWarningMs = nowMs + FULL_WARNING_INTERVAL_MS;
      LOG.warn(
          "The journal of {} is full, so partitions are synced directly, which is slower. Unless a partition there has failed, the disk cannot keep up or tidemark.journal.bytes is too low",
          logDir.path());
    }
  }

  private void onWritten(
      Open journal,
      JournalSpace.Group group,
      List<Waiter> waiters,
      boolean isSynced,
      @Nullable Throwable failure) {
    try {
      if (isSynced) {
        onSynced(journal, group, waiters);
      } else if (failure == null) {
        onFull(journal);
      } else {
        onFailed(failure);
      }
    } finally {
      release(group);
      finish(waiters, isSynced);
    }
  }

  private void onSynced(Open journal, JournalSpace.Group group, List<Waiter> waiters) {
    journal.space().onSynced(group);
    for (Waiter waiter : waiters) {
      JournalCopy copy = waiter.copy;
      if (copy != null && copy.isCopied()) {
        journal.sections().add(copy.mark);
      }
    }
    if (hasFailed) {
      hasFailed = false;
      LOG.info("The journal of {} works again", logDir.path());
    }
  }

  private void onFailed(Throwable failure) {
    Probe.JOURNAL_FAILS.reached();
    retryAtMs = shard.clock().monotonicMs() + RETRY_MS;
    if (!hasFailed) {
      hasFailed = true;
      LOG.warn(
          "Cannot write the journal of {}, so partitions are synced directly until it works again. No record is lost: {}",
          logDir.path(),
          failure.getMessage());
    }
  }

  private static void release(JournalSpace.Group group) {
    group.slots().forEach(slot -> slot.copies.forEach(JournalCopy::release));
  }

  /** Ends a group. Each log is updated before any listener runs, since one may look at others. */
  private void finish(List<Waiter> waiters, boolean isSynced) {
    isBusy = false;
    for (Waiter waiter : waiters) {
      JournalCopy copy = waiter.copy;
      boolean isDurable = isSynced && copy != null && copy.isCopied() && port.serves(waiter.log);
      if (!isDurable || !JournaledAppends.onDurable(requireNonNull(copy))) {
        waiter.copy = null;
      }
    }
    try {
      Failures.notifyEach(waiters, Runnable::run);
    } finally {
      if (open != null) {
        afterGroup(open, isSynced);
      }
    }
  }

  private void afterGroup(Open journal, boolean isSynced) {
    if (!waiting.isEmpty() || (isSynced && journal.space().hasUnrecordedRelease())) {
      writeSoon();
    }
    boolean wasFull = lackedSpace;
    lackedSpace = false;
    journal.upkeep().afterGroup(wasFull);
  }

  /** Starts no more writes or flushes, and closes the file after the last write. */
  public void stop() {
    isStopped = true;
    Open journal = open;
    if (journal != null) {
      journal.sections().stop();
      journal.upkeep().stop();
      background.run(
          QUEUE,
          () -> {
            journal.writer().close();
            return journal;
          },
          Reply.onFailure(this::onFailed));
    }
  }

  /** Runs {@code action} once the queued writes have completed, or immediately without a file. */
  public void afterWrites(Runnable action) {
    if (open == null) {
      action.run();
    } else {
      background.run(QUEUE, () -> QUEUE, Reply.whenDone(failure -> action.run()));
    }
  }
}
