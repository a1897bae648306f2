package dev.tidemark.race;

import dev.tidemark.env.Background;
import dev.tidemark.env.Clock;
import dev.tidemark.env.Randomness;
import dev.tidemark.env.Shard;
import dev.tidemark.env.Timers;
import dev.tidemark.virtual.VirtualClock;
import java.util.Queue;
import java.util.concurrent.ConcurrentLinkedQueue;

/** A shard that any thread may send events to, and whose events a test thread runs. */
public final class MailboxShard implements Shard {
  private final Queue<Runnable> events = new ConcurrentLinkedQueue<>();
  private final VirtualClock clock = new VirtualClock(0);

  /** Runs the events that have arrived. One thread at a time may call it. */
  public void runEvents() {
    for (Runnable event = events.poll(); event != null; event = events.poll()) {
      event.run();
    }
  }

  @Override
  public void execute(Runnable event) {
    events.add(event);
  }

  @Override
  public String name() {
    return "mailbox";
  }

  @Override
  public boolean isCurrent() {
    return true;
  }

  @Override
  public Clock clock() {
    return clock;
  }

  @Override
  public Timers timers() {
    return (delayMs, task) -> () -> {};
  }

  @Override
  public Background background() {
    throw new UnsupportedOperationException("A MailboxShard has no background threads");
  }

  @Override
  public Randomness randomness() {
    throw new UnsupportedOperationException("A MailboxShard has no randomness");
  }
}
