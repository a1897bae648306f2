package dev.tidemark.network;

import dev.tidemark.env.Background;
import dev.tidemark.protocol.LargeRequests;
import dev.tidemark.protocol.ReceivedRequest;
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

  Task add(
      ByteBuffer frame, Background background, Background.Completion<ReceivedRequest> completion) {
    Task task = new Task(frame, background, completion);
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
        (received, failure) -> {
          busy = false;
          readNext();
          task.completion.onDone(received, failure);
        });
    busy = true;
  }

  private void readNext() {
    while (!busy && !waiting.isEmpty()) {
      Task next = waiting.iterator().next();
      waiting.remove(next);
      try {
        read(next);
      } catch (RuntimeException e) {
        next.completion.onDone(null, e);
      }
    }
  }

  final class Task {
    private final ByteBuffer frame;
    private final Background background;
    private final Background.Completion<ReceivedRequest> completion;

    private Task(
        ByteBuffer frame,
        Background background,
        Background.Completion<ReceivedRequest> completion) {
      this.frame = frame;
      this.background = background;
      this.completion = completion;
    }

    /** The number of waiting frames, including this one unless it is being parsed. */
    int backlog() {
      return waiting.size();
    }

    /**
     * Withdraws the frame, whose completion then never runs. Returns false if parsing has started.
     */
    boolean cancel() {
      return waiting.remove(this);
    }
  }
}
