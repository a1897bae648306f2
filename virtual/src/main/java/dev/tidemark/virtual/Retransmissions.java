package dev.tidemark.virtual;

import java.util.ArrayList;
import java.util.IdentityHashMap;
import java.util.List;
import java.util.function.Consumer;

/**
 * Holds back what a cut has dropped until TCP's next retransmission. The pauses double from 200 ms,
 * or from 1 s for a handshake, as on Linux. So an old connection may stay silent for as long again
 * as the cut has lasted, while a new one works at once.
 */
final class Retransmissions {
  private static final long NS_PER_MS = 1_000_000;
  private static final long DATA_PAUSE_NS = 200 * NS_PER_MS;
  private static final long HANDSHAKE_PAUSE_NS = 1_000 * NS_PER_MS;
  private static final long MAX_PAUSE_NS = 120_000 * NS_PER_MS;

  private final Scheduler scheduler;

  /** By the sending end of a connection. Never iterated, so its order does not matter. */
  private final IdentityHashMap<VirtualConnection, List<Delivery>> waiting =
      new IdentityHashMap<>();

  Retransmissions(Scheduler scheduler) {
    this.scheduler = scheduler;
  }

  /** Queues a delivery behind earlier ones of its connection. Returns false if there are none. */
  boolean queueBehindEarlier(Delivery delivery) {
    List<Delivery> earlier = waiting.isEmpty() ? null : waiting.get(delivery.sender());
    return earlier != null && earlier.add(delivery);
  }

  /**
   * Passes a dropped delivery, and all that queue behind it, to {@code resend} at the next
   * retransmission. Returns the time until then.
   */
  long schedule(String link, Delivery dropped, Consumer<Delivery> resend) {
    if (queueBehindEarlier(dropped)) {
      return 0;
    }
    VirtualConnection sender = dropped.sender();
    List<Delivery> queue = new ArrayList<>(List.of(dropped));
    if (sender != null) {
      waiting.put(sender, queue);
    }
    long pauseNs = sender == null ? HANDSHAKE_PAUSE_NS : DATA_PAUSE_NS;
    long dueNs = dropped.firstDueNs() + pauseNs;
    while (dueNs < scheduler.nowNs()) {
      pauseNs = Math.min(2 * pauseNs, MAX_PAUSE_NS);
      dueNs += pauseNs;
    }
    var _ =
        scheduler.after(
            dueNs - scheduler.nowNs(),
            link,
            "retransmission",
            () -> {
              waiting.remove(sender);
              queue.forEach(resend);
            });
    return dueNs - scheduler.nowNs();
  }
}
