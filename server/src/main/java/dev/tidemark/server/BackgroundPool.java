package dev.tidemark.server;

import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * A thread pool for blocking work, shared by all shards. Tasks of one queue run one at a time, in
 * submission order. Threads start on demand and exit when idle, so an idle broker has none. Tasks
 * are never interrupted, because an interrupt would close the file channel in use.
 */
public final class BackgroundPool {
  private static final Logger LOG = LoggerFactory.getLogger(BackgroundPool.class);

  private static final long NS_PER_MS = 1_000_000;
  private static final long THREAD_IDLE_MS = 10_000;

  /**
   * Shutdown stops waiting when no task has completed for this long. Even a busy disk completes a
   * task sooner.
   */
  private static final long MAX_STOP_MS = 30_000;

  private final String threadName;
  private final boolean isDetached;
  private final int maxThreads;
  private final long maxStopMs;
  private final Map<Object, ArrayDeque<Runnable>> queues = new HashMap<>();
  private final ArrayDeque<Object> ready = new ArrayDeque<>();
  private final List<Thread> threads = new ArrayList<>();
  private final Map<Thread, Object> runningQueues = new HashMap<>();
  private final List<BackgroundPool> detached = new ArrayList<>();
  private @Nullable BackgroundPool reserved;
  private int reservedThreads = 1;
  private long tasksDone;
  private int idleThreads;
  private int threadCounter;
  private boolean closed;

  public BackgroundPool(int maxThreads) {
    this(maxThreads, MAX_STOP_MS);
  }

  BackgroundPool(int maxThreads, long maxStopMs) {
    this("background", false, maxThreads, maxStopMs);
  }

  private BackgroundPool(String threadName, boolean isDetached, int maxThreads, long maxStopMs) {
    this.threadName = threadName;
    this.isDetached = isDetached;
    this.maxThreads = maxThreads;
    this.maxStopMs = maxStopMs;
  }

  /**
   * A pool of daemon threads for tasks that wait for another system. When this pool ends, its
   * queued tasks are dropped, and nothing waits for the running ones.
   */
  synchronized BackgroundPool newDetached(String name, int threadLimit) {
    BackgroundPool pool = new BackgroundPool(name, true, threadLimit, 0);
    detached.add(pool);
    return pool;
  }

  /** Sets the size of the {@link #reserved} pool, which is 1 by default. Call before any task. */
  public synchronized void reserve(int threadLimit) {
    reservedThreads = threadLimit;
  }

  /** A pool of further threads, which this one's tasks cannot occupy. It ends with this one. */
  synchronized BackgroundPool reserved() {
    if (reserved == null && !closed) {
      reserved = new BackgroundPool("group-events", false, reservedThreads, maxStopMs);
    }
    return reserved == null ? this : reserved;
  }

  /**
   * Runs {@code task} after all tasks submitted earlier with an equal {@code queue}. The task must
   * not throw. Has no effect after {@link #stop} or {@link #crash}.
   */
  public void submit(Object queue, Runnable task) {
    synchronized (this) {
      if (closed) {
        return;
      }
      ArrayDeque<Runnable> tasks = queues.get(queue);
      if (tasks != null) {
        tasks.add(task); // finished() reschedules the queue
        return;
      }
      tasks = new ArrayDeque<>();
      tasks.add(task);
      queues.put(queue, tasks);
      ready.add(queue);
      if (idleThreads >= ready.size()) {
        notify();
      } else if (threads.size() < maxThreads) {
        Thread thread = new Thread(this::work, threadName + "-" + threadCounter++);
        if (isDetached) {
          thread.setDaemon(true);
        }
        threads.add(thread);
        thread.start();
      }
    }
  }

  /**
   * Runs the submitted tasks and waits for the threads to exit. A hung disk blocks its thread
   * forever, so this gives up once no task has completed for {@code maxStopMs}.
   */
  public void stop() throws InterruptedException {
    List<Thread> all;
    BackgroundPool further;
    synchronized (this) {
      closed = true;
      detached.forEach(BackgroundPool::crash);
      further = reserved;
      notifyAll();
      all = new ArrayList<>(threads);
      awaitThreadsExit();
      threads.forEach(thread ->
          LOG.error(
              "{} has been running '{}' for more than {} ms; its disk may be hung. Shutdown continues without it",
              thread.getName(),
              runningQueues.get(thread),
              maxStopMs));
      all.removeAll(threads);
    }
    for (Thread thread : all) {
      thread.join();
    }
    if (further != null) {
      further.stop();
    }
  }

  private void awaitThreadsExit() throws InterruptedException {
    long seen = tasksDone;
    long deadlineNs = System.nanoTime() + maxStopMs * NS_PER_MS;
    while (!threads.isEmpty()) {
      if (seen != tasksDone) {
        seen = tasksDone;
        deadlineNs = System.nanoTime() + maxStopMs * NS_PER_MS;
      }
      long remainingMs = (deadlineNs - System.nanoTime()) / NS_PER_MS;
      if (remainingMs <= 0) {
        return;
      }
      wait(remainingMs);
    }
  }

  /** Drops all queued tasks. Running tasks continue to their end. */
  public void crash() {
    synchronized (this) {
      closed = true;
      if (reserved != null) {
        reserved.crash();
      }
      detached.forEach(BackgroundPool::crash);
      ready.clear();
      for (ArrayDeque<Runnable> tasks : queues.values()) {
        tasks.clear();
      }
      notifyAll();
    }
  }

  private void work() {
    for (Object queue = nextQueue(); queue != null; queue = nextQueue()) {
      runNext(queue);
      finished(queue);
    }
  }

  /** A method of its own, or an idle thread would keep its last task and all that it refers to. */
  private void runNext(Object queue) {
    Runnable task = pollTask(queue);
    if (task != null) {
      task.run();
    }
  }

  /** Waits for a queue with work; returns null when this thread should exit. */
  private synchronized @Nullable Object nextQueue() {
    long deadlineNs = System.nanoTime() + THREAD_IDLE_MS * NS_PER_MS;
    while (ready.isEmpty()) {
      long remainingMs = (deadlineNs - System.nanoTime()) / NS_PER_MS;
      if (closed || remainingMs <= 0) {
        threads.remove(Thread.currentThread());
        notifyAll(); // stop() may be waiting
        return null;
      }
      idleThreads++;
      try {
        wait(remainingMs);
      } catch (InterruptedException e) {
        LOG.debug("Ignoring an interrupt of a background thread.", e);
      } finally {
        idleThreads--;
      }
    }
    return ready.poll();
  }

  private synchronized @Nullable Runnable pollTask(Object queue) {
    runningQueues.put(Thread.currentThread(), queue);
    ArrayDeque<Runnable> tasks = queues.get(queue);
    return tasks == null ? null : tasks.poll();
  }

  private synchronized void finished(Object queue) {
    runningQueues.remove(Thread.currentThread());
    tasksDone++;
    if (closed) {
      notifyAll();
    }
    ArrayDeque<Runnable> tasks = queues.get(queue);
    if (tasks == null || tasks.isEmpty()) {
      queues.remove(queue);
    } else {
      ready.add(queue);
    }
  }
}
