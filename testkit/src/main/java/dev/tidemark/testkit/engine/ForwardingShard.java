package dev.tidemark.testkit.engine;

import dev.tidemark.env.Background;
import dev.tidemark.env.Clock;
import dev.tidemark.env.Randomness;
import dev.tidemark.env.Shard;
import dev.tidemark.env.Timers;

/**
 * A shard that forwards to another shard, but replaces its control, application and replica lag
 * clocks.
 */
final class ForwardingShard implements Shard {
  private final Shard shard;
  private final MovableTime controlTime;
  private final MovableTime applicationTime;
  private final Clock replicaClock;

  ForwardingShard(
      Shard shard, MovableTime controlTime, MovableTime applicationTime, Clock replicaClock) {
    this.controlTime = controlTime;
    this.shard = shard;
    this.applicationTime = applicationTime;
    this.replicaClock = replicaClock;
  }

  @Override
  public String name() {
    return shard.name();
  }

  @Override
  public void execute(Runnable event) {
    shard.execute(event);
  }

  @Override
  public boolean isCurrent() {
    return shard.isCurrent();
  }

  @Override
  public Clock clock() {
    return controlTime;
  }

  @Override
  public Timers timers() {
    return controlTime;
  }

  @Override
  public Background background() {
    return shard.background();
  }

  @Override
  public Randomness randomness() {
    return shard.randomness();
  }

  @Override
  public Clock replicaClock() {
    return replicaClock;
  }

  @Override
  public Shard inApplicationTime() {
    return new ForwardingShard(shard, applicationTime, applicationTime, replicaClock);
  }
}
