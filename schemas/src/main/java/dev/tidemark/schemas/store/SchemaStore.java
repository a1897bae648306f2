package dev.tidemark.schemas.store;

import static java.util.Objects.requireNonNullElse;

import dev.tidemark.schemas.RegistryError;
import dev.tidemark.schemas.RegistryException;
import dev.tidemark.schemas.store.SchemaLog.Page;
import dev.tidemark.schemas.store.SchemaLog.ReadPoint;
import java.io.IOException;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.concurrent.Executor;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicReference;
import java.util.concurrent.locks.ReentrantLock;
import java.util.function.Function;
import java.util.random.RandomGenerator;
import org.jspecify.annotations.Nullable;

/**
 * One node's copy of the registry. A request is decided on a state that is current, and its records
 * are appended only if the log still ends there. So the partition's leader orders all writers, and
 * they need no election. See docs/internals/decisions/0061-the-log-orders-schemas.md. Thread-safe;
 * calls block.
 */
public final class SchemaStore {
  private static final long RETRY_BACKOFF_MS = 50;
  private static final long REFRESH_INTERVAL_NS = TimeUnit.SECONDS.toNanos(1);
  private static final long REFRESH_TIMEOUT_MS = 2_000;

  private final SchemaLog log;
  private final Executor background;
  private final RandomGenerator random;
  private final long maxHeapBytes;
  private final ReentrantLock reading = new ReentrantLock();
  private final ReentrantLock writing = new ReentrantLock(true);
  private final AtomicBoolean isRefreshing = new AtomicBoolean();
  private final AtomicReference<@Nullable View> view = new AtomicReference<>();
  private Replay replay = Replay.of("");

  /** A state that had reached a read point, which was requested at {@code askedNs}. */
  private record View(SchemaState state, ReadPoint point, long askedNs) {}

  /** Outlasts a request, so that a load may take longer than one. */
  private record Replay(
      String topicId, SchemaState state, long nextOffset, int lastEpoch, boolean wasComplete) {
    static Replay of(String topicId) {
      return new Replay(topicId, SchemaState.EMPTY, 0, -1, false);
    }
  }

  /** A change and its result, if its records are appended at that point. */
  private record Sent<T>(T result, ReadPoint point, List<SchemaLog.Entry> entries) {}

  @FunctionalInterface
  private interface Attempt<T> {
    T run() throws IOException;
  }

  /**
   * Registrations stop at half of {@code maxHeapBytes}, so that nodes with less heap can still load
   * all.
   */
  public SchemaStore(
      SchemaLog log, Executor background, RandomGenerator random, long maxHeapBytes) {
    this.log = log;
    this.background = background;
    this.random = random;
    this.maxHeapBytes = maxHeapBytes;
  }

  /**
   * The last state that was current, without waiting. It serves what it has, since an id keeps its
   * meaning; what it lacks proves nothing.
   */
  public SchemaState remembered() {
    View last = view.get();
    if (last == null || !last.point.topicId().equals(log.knownTopicId())) {
      return SchemaState.EMPTY;
    }
    if (System.nanoTime() - last.askedNs > REFRESH_INTERVAL_NS
        && isRefreshing.compareAndSet(false, true)) {
      background.execute(this::refresh);
    }
    return last.state;
  }

  private void refresh() {
    try {
      SchemaState _ = current(Deadline.afterMs(REFRESH_TIMEOUT_MS));
    } catch (RegistryException expected) {
      // Requests that need a current state report the cause.
    } finally {
      isRefreshing.set(false);
    }
  }

  /** A state with every change that any node has acknowledged before this call. */
  public SchemaState current(Deadline deadline) {
    long arrivedNs = System.nanoTime();
    return retry(deadline, () -> catchUp(arrivedNs, deadline)).state;
  }

  /**
   * Runs {@code decide} on current states until its change is committed, and returns that result.
   */
  public <T> T change(Deadline deadline, Function<Change, T> decide) {
    List<Sent<T>> unconfirmed = new ArrayList<>();
    return retry(deadline, () -> attemptChange(deadline, decide, unconfirmed));
  }

  private <T> T attemptChange(
      Deadline deadline, Function<Change, T> decide, List<Sent<T>> unconfirmed) throws IOException {
    // Writers on one node would only make each other repeat their work.
    lock(writing, deadline);
    try {
      ReadPoint refused = null;
      while (!deadline.hasPassed()) {
        View current = catchUp(System.nanoTime(), deadline);
        if (current.point.equals(refused)) {
          throw new IOException("an earlier change is not committed yet");
        }
        for (Sent<T> earlier : unconfirmed) {
          if (isCommitted(earlier, current.point, deadline)) {
            return earlier.result;
          }
        }
        Change change = new Change(current.state, current.point, random);
        Sent<T> sent = new Sent<>(decide.apply(change), current.point, change.entries());
        if (sent.entries.isEmpty()) {
          return sent.result;
        }
        requireRoom(change);
        log.prepareWrite(deadline);
        if (!current.point.equals(ReadPoint.NO_TOPIC)) {
          unconfirmed.add(sent);
          if (log.append(current.point, sent.entries, deadline)) {
            remember(current, change);
            return sent.result;
          }
          unconfirmed.remove(unconfirmed.size() - 1);
          refused = current.point;
        }
      }
      throw new IOException("other changes kept coming first");
    } finally {
      writing.unlock();
    }
  }

  /**
   * A batch can be at one offset only. Deciding again would not do: it might delete the next
   * "latest".
   */
  private boolean isCommitted(Sent<?> sent, ReadPoint now, Deadline deadline) throws IOException {
    if (!now.topicId().equals(sent.point.topicId()) || now.endOffset() <= sent.point.endOffset()) {
      return false;
    }
    Page page = log.read(now, sent.point.endOffset(), -1, deadline);
    return page != null && Collections.indexOfSubList(page.entries(), sent.entries) == 0;
  }

  /**
   * Lets this node serve a new id, and forget a deleted one, even if the leader fails right now.
   */
  private void remember(View before, Change change) {
    View after = new View(before.state.plus(change.entries()), before.point, before.askedNs);
    view.updateAndGet(last -> last != null && last.point.equals(before.point) ? after : last);
  }

  private void requireRoom(Change change) {
    if (change.grows() && change.state().heapBytes() > maxHeapBytes / 2) {
      throw RegistryError.NOT_PERMITTED.because(
          "The registry has reached its %d MB of this node's heap. Delete subjects permanently, or raise -Xmx on all brokers."
              .formatted((maxHeapBytes / 2) >> 20));
    }
  }

  private View catchUp(long arrivedNs, Deadline deadline) throws IOException {
    lock(reading, deadline);
    try {
      View last = view.get();
      if (last != null && last.askedNs - arrivedNs > 0) {
        return last; // another request has asked since
      }
      long askedNs = System.nanoTime();
      ReadPoint point = log.readPoint(deadline);
      if (!replay.topicId.equals(point.topicId())) {
        replay = Replay.of(point.topicId());
      }
      // Even without new records, a new leader must confirm that it has the last batch.
      boolean isConfirmed =
          replay.nextOffset == 0
              || (last != null && last.point.leaderEpoch() == point.leaderEpoch());
      for (; replay.nextOffset < point.endOffset() || !isConfirmed; isConfirmed = true) {
        readPage(point, deadline);
      }
      replay = new Replay(replay.topicId, replay.state, replay.nextOffset, replay.lastEpoch, true);
      View current =
          new View(
              replay.state,
              new ReadPoint(point.topicId(), point.leaderEpoch(), replay.nextOffset),
              askedNs);
      view.set(current);
      return current;
    } finally {
      reading.unlock();
    }
  }

  private void readPage(ReadPoint point, Deadline deadline) throws IOException {
    if (deadline.hasPassed()) {
      throw new IOException("this node is still loading it");
    }
    Page page = log.read(point, replay.nextOffset, replay.lastEpoch, deadline);
    // A gap may have held the tombstone of something that this node remembers.
    if (page == null || (page.hasGaps() && replay.wasComplete)) {
      replay = Replay.of(point.topicId());
      return;
    }
    SchemaState next = replay.state.plus(page.entries());
    if (next.heapBytes() > maxHeapBytes) {
      throw RegistryError.UNAVAILABLE.because(
          "The schemas need more than %d MB, which is all that this node's heap can spare. Raise its -Xmx."
              .formatted(maxHeapBytes >> 20));
    }
    replay =
        new Replay(replay.topicId, next, page.nextOffset(), page.lastEpoch(), replay.wasComplete);
  }

  private static <T> T retry(Deadline deadline, Attempt<T> attempt) {
    while (true) {
      try {
        return attempt.run();
      } catch (IOException e) {
        if (deadline.remainingMs() <= RETRY_BACKOFF_MS || !pause()) {
          throw RegistryError.UNAVAILABLE.because(
              "The topic %s is not available: %s. Retry; 'tidemark doctor' shows what is wrong."
                  .formatted(
                      SchemaLog.TOPIC,
                      requireNonNullElse(e.getMessage(), "its leader closed the connection")));
        }
      }
    }
  }

  private static boolean pause() {
    try {
      Thread.sleep(RETRY_BACKOFF_MS);
      return true;
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
      return false;
    }
  }

  private static void lock(ReentrantLock lock, Deadline deadline) throws IOException {
    try {
      if (!lock.tryLock(deadline.remainingMs(), TimeUnit.MILLISECONDS)) {
        throw new IOException("earlier requests are still waiting for it");
      }
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
      throw new IOException("the node is stopping", e);
    }
  }
}
