package dev.tidemark.testkit.engine;

import dev.tidemark.env.Background;
import dev.tidemark.env.Clock;
import dev.tidemark.env.Randomness;
import dev.tidemark.env.Shard;
import dev.tidemark.env.Timers;

/** A shard that forwards to another shard, but replaces its control, application and replica lag clocks. */
final class PassedShard implements Shard {
  private final Shard shard;
  private final MovableTime own;
  private final MovableTime time;
  private final Clock replicaClock;

  PassedShard(Shard shard, MovableTime own, MovableTime time, Clock replicaClock) {
    this.own = own;
    this.shard = shard;
    this.time = time;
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
    return own;
  }

  @Override
  public Timers timers() {
    return own;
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
    return new PassedShard(shard, time, time, replicaClock);
  }
}
