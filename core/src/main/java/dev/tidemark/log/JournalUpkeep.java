package dev.tidemark.log;

import dev.tidemark.env.Background;
import dev.tidemark.env.Probe;
import dev.tidemark.env.Reply;
import dev.tidemark.env.Timers;
import dev.tidemark.log.journal.JournalFormat;
import java.util.function.Consumer;

/**
 * Keeps a journal as small as its use allows. It decides when a section ends, and gives space back
 * when the load falls or the disk fills. An idle journal has no timer. Owned by the shard.
 */
final class JournalUpkeep {
  private static final long CHECK_INTERVAL_MS = 1_000;

  /** A section ends after so many checks at the latest, so that recovery points keep advancing. */
  private static final int MAX_SECTION_CHECKS = 30;

  /** It ends earlier once it is so long that a sync of each of its logs adds little. */
  private static final long SECTION_BYTES_PER_LOG = 256 << 10;

  /**
   * Space stays for so many checks after its last use, since it must be zeroed to be used again.
   */
  private static final int UNUSED_CHECKS = 30;

  private static final long IDLE_FILE_BYTES = 256 << 10;

  private final JournalWriter writer;
  private final JournalSpace space;
  private final JournalSections sections;
  private final Timers timers;
  private final Background background;
  private final Consumer<Throwable> onFailure;
  private long sectionStartBytes;
  private int sectionChecks;
  private long lastConsumedBytes;
  private int idleChecks;
  private int periodChecks;

  /** The first frame of the current period of {@link #UNUSED_CHECKS}. */
  private long periodStart;

  private boolean isWriting;
  private boolean isCheckScheduled;
  private boolean isShrinkDue;
  private boolean isStopped;

  JournalUpkeep(
      JournalWriter writer,
      JournalSpace space,
      JournalSections sections,
      Timers timers,
      Background background,
      Consumer<Throwable> onFailure) {
    this.writer = writer;
    this.space = space;
    this.sections = sections;
    this.timers = timers;
    this.background = background;
    this.onFailure = onFailure;
  }

  /** A group has its places, so the file must keep its size until {@link #afterGroup}. */
  void beforeWrite() {
    isWriting = true;
  }

  /** A group was written, has failed, or had nothing to write. */
  void afterGroup(boolean lackedSpace) {
    isWriting = false;
    if (isStopped) {
      return;
    }
    space.limitTo(writer.limitBytes());
    scheduleCheck();
    if (lackedSpace || sectionBytes() >= space.limitBytes() / 2) {
      seal();
    }
    if (isShrinkDue) {
      shrink();
    }
  }

  void stop() {
    isStopped = true;
  }

  private long sectionBytes() {
    return space.consumedBytes() - sectionStartBytes;
  }

  /** A group that is being written belongs to the next section. */
  private void seal() {
    if (sectionBytes() > 0) {
      sectionStartBytes = space.consumedBytes();
      sectionChecks = 0;
      sections.seal(space.endNumber());
    }
  }

  private boolean needsNoFrame() {
    return sectionBytes() == 0 && sections.areAllReleased();
  }

  private void scheduleCheck() {
    if (!isCheckScheduled) {
      timers.schedule(CHECK_INTERVAL_MS, this::measure);
      isCheckScheduled = true;
    }
  }

  private void measure() {
    isCheckScheduled = false;
    if (!isStopped) {
      // If the disk cannot be measured, the old limit holds, and a write reports the failure.
      background.run(Journal.QUEUE, writer::measure, Reply.whenDone(failure -> check()));
      isCheckScheduled = true;
    }
  }

  private void check() {
    isCheckScheduled = false;
    if (isStopped) {
      return;
    }
    if (!needsNoFrame() || space.hasUnrecordedRelease() || isTooLargeToIdle()) {
      scheduleCheck();
    }
    space.limitTo(writer.limitBytes());
    idleChecks = space.consumedBytes() == lastConsumedBytes ? idleChecks + 1 : 0;
    lastConsumedBytes = space.consumedBytes();
    periodChecks++;
    if (sectionBytes() > 0
        && (++sectionChecks >= MAX_SECTION_CHECKS
            || sectionBytes() >= SECTION_BYTES_PER_LOG * sections.logsInCurrent()
            || isOverLimit())) {
      seal();
    }
    isShrinkDue = true;
    if (!isWriting) {
      shrink();
    }
  }

  private boolean isOverLimit() {
    return writer.fileBytes() > Math.max(space.limitBytes(), JournalFormat.BLOCK_BYTES);
  }

  private boolean isTooLargeToIdle() {
    return writer.fileBytes() > IDLE_FILE_BYTES || isOverLimit();
  }

  private void shrink() {
    isShrinkDue = false;
    boolean isUnused = idleChecks >= UNUSED_CHECKS && isTooLargeToIdle();
    if (needsNoFrame() && (isUnused || isOverLimit() || space.hasUnrecordedRelease())) {
      space.clear();
      shrinkTo(0);
    } else if (isOverLimit()) {
      shrinkTo(Math.max(space.limitBytes(), space.bytesToKeep(Long.MAX_VALUE)));
    } else if (periodChecks >= UNUSED_CHECKS) {
      shrinkTo(2 * space.bytesToKeep(periodStart) + IDLE_FILE_BYTES);
      periodStart = space.endNumber();
      periodChecks = 0;
    }
  }

  private void shrinkTo(long bytes) {
    if (bytes < writer.fileBytes()) {
      Probe.JOURNAL_SHRINKS.reached();
      writer.planShrink(bytes);
      background.run(Journal.QUEUE, writer::shrink, Reply.onFailure(onFailure));
    }
  }
}
