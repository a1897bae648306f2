package dev.tidemark.repair.scrub;

import dev.tidemark.env.Timers;
import dev.tidemark.log.common.LogId;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.Map;
import java.util.function.LongConsumer;
import java.util.function.Supplier;

/**
 * Requests the sizes of leaders' logs, one at a time for each leader, however many copies wait for
 * space. Owned by the data shard.
 */
final class LeaderSizes {
  /** Each request opens a connection. This pause still keeps up with the starts of repairs. */
  private static final long PAUSE_MS = 50;

  private final Timers timers;
  private final Supplier<PeerChecks> newPeer;
  private final Map<Integer, Map<LogId, LongConsumer>> byLeader = new HashMap<>();

  LeaderSizes(Timers timers, Supplier<PeerChecks> newPeer) {
    this.timers = timers;
    this.newPeer = newPeer;
  }

  /** See {@link dev.tidemark.partition.hosting.LogPatcher#measure}. */
  void measure(LogId id, int leaderId, LongConsumer onSize) {
    Map<LogId, LongConsumer> queue = byLeader.get(leaderId);
    if (queue == null) {
      Map<LogId, LongConsumer> created = new LinkedHashMap<>();
      timers.schedule(0, () -> requestNext(leaderId, created));
      byLeader.put(leaderId, created);
      queue = created;
    }
    queue.put(id, onSize);
  }

  private void requestNext(int leaderId, Map<LogId, LongConsumer> queue) {
    if (queue.isEmpty()) {
      byLeader.remove(leaderId);
      return;
    }
    Map.Entry<LogId, LongConsumer> first = queue.entrySet().iterator().next();
    LogId id = first.getKey();
    LongConsumer onSize = first.getValue();
    queue.remove(id);
    PeerChecks peer = newPeer.get();
    peer.check(
        leaderId,
        new CheckQuery(id.topic(), id.partition(), 0, 0, true),
        check -> {
          timers.schedule(PAUSE_MS, () -> requestNext(leaderId, queue));
          if (check == null) {
            onSize.accept(peer.wasUnsupported() ? 0 : -1);
          } else {
            onSize.accept(check.source() == null ? 0 : check.source().logBytes());
          }
        });
  }
}
