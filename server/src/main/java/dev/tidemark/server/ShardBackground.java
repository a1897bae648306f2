package dev.tidemark.server;

import dev.tidemark.env.Background;
import dev.tidemark.env.Reply;
import dev.tidemark.env.Shard;
import java.util.concurrent.RejectedExecutionException;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * One shard's view of the {@link BackgroundPool}: it has its own queues, and completions run on the
 * shard.
 */
public final class ShardBackground implements Background {
  /** The most requests that one shard has in flight to the bucket of tiered storage. */
  public static final int REMOTE_THREADS = 24;

  private static final Logger LOG = LoggerFactory.getLogger(ShardBackground.class);

  private final Shard shard;
  private final BackgroundPool pool;
  private final BackgroundPool remote;

  public ShardBackground(Shard shard, BackgroundPool pool) {
    this.shard = shard;
    this.pool = pool;
    this.remote = pool.newDetached("remote", REMOTE_THREADS);
  }

  @Override
  public <T> void run(String queue, Work<T> work, Reply<T> reply) {
    BackgroundPool threads =
        queue.startsWith(REMOTE) ? remote : queue.startsWith(GROUP_EVENTS) ? pool.reserved() : pool;
    threads.submit(new QueueName(shard.name(), queue), () -> runOne(work, reply));
  }

  private <T> void runOne(Work<T> work, Reply<T> reply) {
    Runnable callback;
    try {
      T result = work.run();
      callback = () -> reply.succeed(result);
    } catch (Throwable t) { // every failure must reach the shard
      callback = () -> reply.fail(t);
    }
    try {
      shard.execute(callback);
    } catch (RejectedExecutionException e) {
      LOG.debug("{} has stopped; dropping the result of its background task.", shard.name(), e);
    }
  }

  private record QueueName(String shard, String queue) {
    @Override
    public String toString() {
      return queue + " of " + shard;
    }
  }
}
