package dev.tidemark.node;

import dev.tidemark.env.Background;
import dev.tidemark.env.Clock;
import dev.tidemark.env.Randomness;
import dev.tidemark.env.Shard;
import dev.tidemark.env.Timers;
import dev.tidemark.membership.ClockSkew;
import org.jspecify.annotations.Nullable;

/** A data shard whose application time is guarded by the broker's {@link ClockSkew}. */
final class ClockGuardedShard implements Shard {
  private final Shard shard;
  private final Clock clock;
  private final @Nullable Shard application;

  private ClockGuardedShard(Shard shard, Clock clock, @Nullable Shard application) {
    this.shard = shard;
    this.clock = clock;
    this.application = application;
  }

  static Shard of(Shard shard, ClockSkew skew) {
    Shard application = shard.inApplicationTime();
    return new ClockGuardedShard(
        shard,
        shard.clock(),
        new ClockGuardedShard(application, skew.guard(application.clock()), null));
  }

  @Override
  public Clock clock() {
    return clock;
  }

  @Override
  public Shard inApplicationTime() {
    return application == null ? this : application;
  }

  @Override
  public void execute(Runnable event) {
    shard.execute(event);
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
  public void requireCurrent() {
    shard.requireCurrent();
  }

  @Override
  public Timers timers() {
    return shard.timers();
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
    return shard.replicaClock();
  }
}
