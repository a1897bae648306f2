package dev.tidemark.log;

import dev.tidemark.env.Directory;
import dev.tidemark.env.Reply;
import dev.tidemark.env.Timers;
import java.io.IOException;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Set;
import java.util.function.LongConsumer;
import org.jspecify.annotations.Nullable;

/**
 * Frees a journal's space by syncing the segments that its frames belong to. Frames are released in
 * sections, oldest first, so that each log is synced once per section. Owned by the shard.
 *
 * <p>A log that has failed or is no longer served cannot be flushed. Its frames stay until its
 * {@link JournalMark} is gone, because the log was restored from them or its directory was removed.
 */
final class JournalSections {
  /** Limits how long a flush that a request waits for is queued behind these. */
  private static final int MAX_FLUSHES_IN_PROGRESS = 8;

  private static final long RETRY_MS = 1_000;

  private final Directory logDir;
  private final JournalWriter writer;
  private final Timers timers;
  private final Journal.Port port;
  private final LongConsumer onReleased;
  private final ArrayDeque<Section> sealed = new ArrayDeque<>();
  private final ArrayDeque<Claim> toFlush = new ArrayDeque<>();
  private List<Claim> abandoned = new ArrayList<>();
  private Set<JournalMark> current = new LinkedHashSet<>();
  private int flushesInProgress;
  private boolean isStopped;

  private static final class Section {
    final long end;
    int claims;

    Section(long end, int claims) {
      this.end = end;
      this.claims = claims;
    }
  }

  /** One log's need for a section's frames. */
  private record Claim(Section section, JournalMark mark) {}

  JournalSections(
      Directory logDir,
      JournalWriter writer,
      Timers timers,
      Journal.Port port,
      LongConsumer onReleased) {
    this.logDir = logDir;
    this.writer = writer;
    this.timers = timers;
    this.port = port;
    this.onReleased = onReleased;
  }

  /** Records that the current section has an entry with this mark. */
  void add(JournalMark mark) {
    current.add(mark);
  }

  int logsInCurrent() {
    return current.size();
  }

  /** Whether no sealed section is still needed. */
  boolean areAllReleased() {
    return sealed.isEmpty();
  }

  /** Ends the current section before the frame with this number, and starts to sync its logs. */
  void seal(long end) {
    Section section = new Section(end, current.size());
    sealed.add(section);
    current.forEach(mark -> toFlush.add(new Claim(section, mark)));
    current = new LinkedHashSet<>();
    releaseUnclaimed();
    flushMore();
  }

  void stop() {
    isStopped = true;
  }

  private void flushMore() {
    while (!isStopped && flushesInProgress < MAX_FLUSHES_IN_PROGRESS && !toFlush.isEmpty()) {
      Claim claim = toFlush.remove();
      boolean isStarted = false;
      try {
        isStarted = startFlush(claim);
      } finally {
        if (!isStarted) {
          abandon(claim);
        }
      }
    }
  }

  private boolean startFlush(Claim claim) {
    PartitionLog log = claim.mark().log;
    if (!port.serves(log) || log.isClosedOrFailed()) {
      return false;
    }
    try {
      FlushTask task = log.syncs().flush();
      // Even an empty task is queued, because a flush that is still running may have the records.
      Reply<Boolean> reply = Reply.whenDone(failure -> onFlushed(claim, task, failure));
      task.submit(() -> port.runWithFlushes(task, reply));
      flushesInProgress++;
      return true;
    } catch (IOException e) {
      return false; // the log has failed, and reports that itself
    }
  }

  private void onFlushed(Claim claim, FlushTask task, @Nullable Throwable failure) {
    flushesInProgress--;
    task.complete(failure);
    if (failure == null && claim.mark().log.failure() == null) {
      release(claim);
    } else {
      abandon(claim);
    }
    flushMore();
  }

  private void abandon(Claim claim) {
    abandoned.add(claim);
    if (abandoned.size() == 1) {
      timers.schedule(RETRY_MS, this::checkAbandoned);
    }
  }

  private void checkAbandoned() {
    if (isStopped) {
      return;
    }
    List<Claim> claims = abandoned;
    abandoned = new ArrayList<>();
    List<Claim> unmarked = new ArrayList<>();
    port.runWithFlushes(
        () -> findUnmarked(claims, unmarked),
        Reply.of(
            marked -> {
              marked.forEach(this::abandon);
              unmarked.forEach(this::release);
            },
            failure -> claims.forEach(this::abandon),
            this::flushMore)); // in case an exception has ended its loop
  }

  /** Returns the other claims. The syncs keep a power loss from bringing a mark back. Blocks. */
  private List<Claim> findUnmarked(List<Claim> claims, List<Claim> unmarked) throws IOException {
    List<Claim> marked = new ArrayList<>();
    writer.requireExists();
    for (Claim claim : claims) {
      String name = claim.mark().log.id().dirName();
      Directory partition = logDir.directory(name);
      if (!logDir.exists(name)) {
        unmarked.add(claim);
      } else if (partition.exists(claim.mark().fileName())) {
        marked.add(claim);
      } else {
        partition.sync();
        unmarked.add(claim);
      }
    }
    writer.requireExists();
    if (!unmarked.isEmpty()) {
      logDir.sync();
    }
    return marked;
  }

  private void release(Claim claim) {
    claim.section().claims--;
    releaseUnclaimed();
  }

  private void releaseUnclaimed() {
    while (!sealed.isEmpty() && sealed.element().claims == 0) {
      onReleased.accept(sealed.remove().end);
    }
  }
}
