package dev.tidemark.replica;

import dev.tidemark.env.Background;
import dev.tidemark.env.Reply;
import java.util.ArrayDeque;

/** Background work that runs only when the test says so. */
public final class HeldBackground implements Background {
  private final ArrayDeque<Runnable> works = new ArrayDeque<>();
  boolean throwsOnSubmission;

  @Override
  public <T> void run(String queue, Work<T> work, Reply<T> reply) {
    if (throwsOnSubmission) {
      throw new IllegalStateException("injected");
    }
    works.add(() -> runOne(work, reply));
  }

  private static <T> void runOne(Work<T> work, Reply<T> reply) {
    T result;
    try {
      result = work.run();
    } catch (Exception e) {
      reply.fail(e);
      return;
    }
    reply.succeed(result);
  }

  public int size() {
    return works.size();
  }

  /** Drops the oldest task, as when the process dies. */
  void dropNext() {
    works.remove();
  }

  /** Runs the oldest task and its reply. */
  public void runNext() {
    works.remove().run();
  }
}
