package dev.tidemark.shard;

import dev.tidemark.env.Background;
import dev.tidemark.env.Clock;
import dev.tidemark.env.ContainedException;
import dev.tidemark.env.Randomness;
import dev.tidemark.env.Reply;
import dev.tidemark.env.Shard;
import dev.tidemark.env.Timers;

/**
 * A wrapper around a shard that restarts a component when one of the component's events throws. It
 * suits a component that runs as a single chain of events and can rebuild all of its state.
 */
public final class RestartingShard implements Shard, Timers, Background {
  private final Shard shard;
  private final String component;
  private final Runnable restart;

  /** {@code restart} releases the component's resources and schedules its next event. */
  public RestartingShard(Shard shard, String component, Runnable restart) {
    this.shard = shard;
    this.component = component;
    this.restart = restart;
  }

  private void guard(Runnable event) {
    Failures.change(
        event::run,
        e -> {
          restart.run();
          throw new ContainedException(component + " restarts", e);
        });
  }

  @Override
  public void execute(Runnable event) {
    shard.execute(() -> guard(event));
  }

  @Override
  public Timer schedule(long delayMs, Runnable task) {
    return shard.timers().schedule(delayMs, () -> guard(task));
  }

  @Override
  public <T> void run(String queue, Work<T> work, Reply<T> reply) {
    shard.background().run(queue, work, reply.via(this::guard));
  }

  @Override
  public String name() {
    return shard.name();
  }

  @Override
  public boolean isCurrent() {
    return shard.isCurrent();
  }

  @Override
  public Clock clock() {
    return shard.clock();
  }

  @Override
  public Timers timers() {
    return this;
  }

  @Override
  public Background background() {
    return this;
  }

  @Override
  public Randomness randomness() {
    return shard.randomness();
  }

  @Override
  public Clock replicaClock() {
    return shard.replicaClock();
  }

  @Override
  public Shard inApplicationTime() {
    return new RestartingShard(shard.inApplicationTime(), component, restart);
  }
}
