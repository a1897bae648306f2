package dev.tidemark.virtual;

import java.util.PriorityQueue;
import java.util.function.BooleanSupplier;
import org.jspecify.annotations.Nullable;

/**
 * The simulation's event queue. It runs the events of all nodes by due time, and then in the order
 * of scheduling. Events run only when the caller steps it, and time jumps to each event.
 */
public final class Scheduler {
  private static final long NS_PER_MS = 1_000_000;

  private static final int MIN_SWEEP_SIZE = 128;

  /** Limits how many events are paused at once, because they are nested on one call stack. */
  private static final int MAX_PAUSED = 6;

  private final PriorityQueue<Event> events = new PriorityQueue<>();
  private final Trace trace;
  private long eventNs;
  private long spentNs;
  private long scheduled;
  private int paused;
  private int sweepAt = MIN_SWEEP_SIZE;

  public Scheduler(Trace trace) {
    this.trace = trace;
  }

  /** A scheduled event, which can be canceled. */
  public static final class Event implements Comparable<Event> {
    private final long dueNs;
    private final long number;
    private final String where;
    private final String what;
    private @Nullable Runnable work; // null once it has run or was canceled

    private Event(long dueNs, long number, String where, String what, Runnable work) {
      this.dueNs = dueNs;
      this.number = number;
      this.where = where;
      this.what = what;
      this.work = work;
    }

    /** Cancels the event, unless it has already run. */
    public void cancel() {
      work = null;
    }

    @Override
    public int compareTo(Event other) {
      int byTime = Long.compare(dueNs, other.dueNs);
      return byTime != 0 ? byTime : Long.compare(number, other.number);
    }
  }

  /**
   * Nanoseconds since the start of the simulation, including the time spent by the current event.
   */
  public long nowNs() {
    return eventNs + spentNs;
  }

  /**
   * Adds to the duration of the current event. Anything that the event schedules afterwards is
   * delayed by the same amount.
   */
  public void spend(long ns) {
    spentNs += ns;
  }

  public Trace trace() {
    return trace;
  }

  /**
   * Runs {@code work} once, {@code delayNs} (0 or more) from now.
   *
   * @param where the node or link, for the trace
   * @param what a short constant description, for the trace
   */
  public Event after(long delayNs, String where, String what, Runnable work) {
    if (delayNs < 0) {
      throw new IllegalArgumentException("The delay must not be negative, but is " + delayNs);
    }
    Event event = new Event(nowNs() + delayNs, scheduled++, where, what, work);
    events.add(event);
    if (events.size() >= sweepAt) { // most timeouts are canceled long before they are due
      events.removeIf(one -> one.work == null);
      sweepAt = Math.max(MIN_SWEEP_SIZE, 2 * events.size());
    }
    return event;
  }

  /** Runs the next event. Returns false if there is none. */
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
   * Pauses the current event for at least {@code ns}, and runs other events meanwhile. The pause is
   * longer if one of those events pauses too, because paused events resume in reverse order.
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

  /** The next event that was not canceled, or null. */
  private @Nullable Event peek() {
    Event next = events.peek();
    while (next != null && next.work == null) {
      events.remove();
      next = events.peek();
    }
    return next;
  }

  /** Runs events for {@code ms} of virtual time. */
  public void runForMs(long ms) {
    boolean _ = runUntil(() -> false, ms);
  }

  /**
   * Runs events until {@code done} is true. Returns false if {@code limitMs} of virtual time pass
   * first.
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
