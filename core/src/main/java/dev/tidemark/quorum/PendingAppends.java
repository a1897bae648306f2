package dev.tidemark.quorum;

import dev.tidemark.env.Reply;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.List;

/** The appends that are not yet known to be committed, in offset order. */
final class PendingAppends {
  private final ArrayDeque<Pending> pending = new ArrayDeque<>();

  private record Pending(long lastOffset, int epoch, Reply<Long> reply) {}

  void add(long lastOffset, int epoch, Reply<Long> reply) {
    pending.add(new Pending(lastOffset, epoch, reply));
  }

  /** Completes the appends up to a batch that has committed and was delivered to the listener. */
  void onCommitted(long lastOffset, int epoch) {
    Pending first = pending.peek();
    while (first != null && first.epoch() == epoch && first.lastOffset() <= lastOffset) {
      pending.remove();
      first.reply().succeed(first.lastOffset());
      first = pending.peek();
    }
  }

  void failAll(Throwable cause) {
    List<Pending> failed = new ArrayList<>(pending);
    pending.clear();
    for (Pending one : failed) {
      one.reply().fail(cause);
    }
  }
}
