package dev.tidemark.virtual;

import java.util.PriorityQueue;
import java.util.function.BooleanSupplier;
import org.jspecify.annotations.Nullable;

/**
 * Virtual time: the events of all nodes in the order of (time, order of scheduling). Nothing runs
 * by itself, and nothing waits: time is that of the event that runs.
 */
public final class Scheduler {
  private static final long NS_PER_MS = 1_000_000;

  private static final int LEAST_SWEPT = 128;

  /** Paused events share one stack. */
  private static final int MAX_PAUSED = 6;

  private final PriorityQueue<Event> events = new PriorityQueue<>();
  private final Trace trace;
  private long eventNs;
  private long spentNs;
  private long scheduled;
  private int paused;
  private int sweepAt = LEAST_SWEPT;

  public Scheduler(Trace trace) {
    this.trace = trace;
  }

  /** Something that will happen, unless it is cancelled before. */
  public static final class Event implements Comparable<Event> {
    private final long dueNs;
    private final long number;
    private final String where;
    private final String what;
    private @Nullable Runnable work; // null once it has run or was cancelled

    private Event(long dueNs, long number, String where, String what, Runnable work) {
      this.dueNs = dueNs;
      this.number = number;
      this.where = where;
      this.what = what;
      this.work = work;
    }

    /** Forgets the event; without effect when it has run. */
    public void cancel() {
      work = null;
    }

    @Override
    public int compareTo(Event other) {
      int byTime = Long.compare(dueNs, other.dueNs);
      return byTime != 0 ? byTime : Long.compare(number, other.number);
    }
  }

  /** Nanoseconds since the simulation began, with what the event that runs has taken so far. */
  public long nowNs() {
    return eventNs + spentNs;
  }

  /** The event that runs takes so much longer; what it starts from here on begins later. */
  public void spend(long ns) {
    spentNs += ns;
  }

  /** What has happened so far. */
  public Trace trace() {
    return trace;
  }

  /**
   * Runs {@code work} once, {@code delayNs} (0 or more) from now.
   *
   * @param where the node or link, for the trace
   * @param what a few fixed words, for the trace
   */
  public Event after(long delayNs, String where, String what, Runnable work) {
    if (delayNs < 0) {
      throw new IllegalArgumentException("A delay is 0 or more, it is " + delayNs);
    }
    Event event = new Event(nowNs() + delayNs, scheduled++, where, what, work);
    events.add(event);
    if (events.size() >= sweepAt) { // most time-outs are cancelled long before they are due
      events.removeIf(one -> one.work == null);
      sweepAt = Math.max(LEAST_SWEPT, 2 * events.size());
    }
    return event;
  }

  /** Runs the next event; false when there is none. */
  public boolean runNext() {
    Event next = peek();
    Runnable work = next == null ? null : next.work;
    if (next == null || work == null) {
      return false;
    }
    events.remove();
    next.work = null;
    eventNs = next.dueNs;
    trace.add(eventNs, next.where, next.what);
    try {
      work.run();
    } finally {
      spentNs = 0;
    }
    return true;
  }

  boolean canPause() {
    return paused < MAX_PAUSED;
  }

  /**
   * Runs other events from within the current one, for at least {@code ns}. It takes longer if one
   * of them pauses too, because the last to pause is the first to go on.
   */
  void pause(long ns, String where) {
    Event resume = after(ns, where, "work resumes", () -> {});
    spentNs = 0;
    paused++;
    try {
      while (resume.work != null) {
        runNext();
      }
    } finally {
      paused--;
    }
  }

  /** The next event that was not cancelled; null without one. */
  private @Nullable Event peek() {
    Event next = events.peek();
    while (next != null && next.work == null) {
      events.remove();
      next = events.peek();
    }
    return next;
  }

  /** Lets {@code ms} of virtual time pass. */
  public void runForMs(long ms) {
    boolean unused = runUntil(() -> false, ms);
  }

  /**
   * Runs until {@code done} holds; false when {@code limitMs} of virtual time have passed before.
   */
  public boolean runUntil(BooleanSupplier done, long limitMs) {
    long endNs = eventNs + limitMs * NS_PER_MS;
    while (!done.getAsBoolean()) {
      Event next = peek();
      if (next == null || next.dueNs > endNs) {
        eventNs = Math.max(eventNs, endNs); // a paused event may have gone past the limit
        return false;
      }
      runNext();
    }
    return true;
  }
}
