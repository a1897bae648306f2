package dev.tidemark.logdir;

import dev.tidemark.env.Background;
import dev.tidemark.env.Directory;
import dev.tidemark.env.Reply;
import dev.tidemark.env.Shard;

/**
 * Background queues for the files of a log directory that all data shards write. They are shard 0's
 * queues, so each file has one writer at a time and no thread waits for a lock. Each caller's tasks
 * run in order.
 *
 * @param first data shard 0
 * @param caller the shard that submits the work and runs its reply
 */
public record SharedQueues(Shard first, Shard caller, Directory directory) implements Background {
  @Override
  public <T> void run(String queue, Work<T> work, Reply<T> reply) {
    String name = queue + " " + directory.path();
    if (first.equals(caller)) {
      first.background().run(name, work, reply);
    } else {
      first.execute(() -> first.background().run(name, work, reply.via(caller::execute)));
    }
  }
}
