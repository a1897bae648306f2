package dev.tidemark.network;

import dev.tidemark.env.Background;
import dev.tidemark.env.Reply;
import dev.tidemark.protocol.request.LargeRequests;
import dev.tidemark.protocol.request.ReceivedRequest;
import dev.tidemark.shard.Failures;
import java.nio.ByteBuffer;
import java.util.LinkedHashSet;
import java.util.Set;

/**
 * Feeds large frames to one of a shard's background queues, which parses them one at a time. The
 * frames wait here instead of in that queue, so that a closing connection can withdraw its frame.
 */
final class LargeFrameQueue {
  private final String queue;
  private final Set<Task> waiting = new LinkedHashSet<>();
  private boolean busy;

  LargeFrameQueue(String queue) {
    this.queue = queue;
  }

  String queue() {
    return queue;
  }

  Task add(ByteBuffer frame, Background background, Reply<ReceivedRequest> reply) {
    Task task = new Task(frame, background, reply);
    if (busy) {
      waiting.add(task);
    } else {
      read(task);
    }
    return task;
  }

  private void read(Task task) {
    task.background.run(
        queue,
        () -> LargeRequests.read(task.frame),
        task.reply.via(callback -> {
          busy = false;
          readNext();
          callback.run();
        }));
    busy = true;
  }

  private void readNext() {
    while (!busy && !waiting.isEmpty()) {
      Task next = waiting.iterator().next();
      waiting.remove(next);
      Failures.contain(() -> read(next), next.reply::fail);
    }
  }

  final class Task {
    private final ByteBuffer frame;
    private final Background background;
    private final Reply<ReceivedRequest> reply;

    private Task(ByteBuffer frame, Background background, Reply<ReceivedRequest> reply) {
      this.frame = frame;
      this.background = background;
      this.reply = reply;
    }

    /** The number of waiting frames, including this one unless it is being parsed. */
    int backlog() {
      return waiting.size();
    }

    /** Withdraws the frame, whose reply then never runs. Returns false if parsing has started. */
    boolean cancel() {
      return waiting.remove(this);
    }
  }
}
