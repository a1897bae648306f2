package dev.tidemark.virtual;

import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;

/** The frames that servers have received and not released yet. */
public final class HeldFrames {
  private static final long NS_PER_MS = 1_000_000;

  private record Holder(SimShard shard, String connection, long sinceNs) {}

  private final Map<VirtualFrame, Holder> frames = new LinkedHashMap<>();

  HeldFrames() {}

  void add(VirtualFrame frame, SimShard shard, String connection) {
    frames.put(frame, new Holder(shard, connection, shard.node().scheduler().nowNs()));
  }

  void remove(VirtualFrame frame) {
    frames.remove(frame);
  }

  /** Describes those that a living process has held since before {@code beforeNs}. */
  public List<String> since(long beforeNs) {
    frames.values().removeIf(one -> !one.shard.isAlive());
    return frames.values().stream()
        .filter(one -> one.sinceNs < beforeNs)
        .map(one -> "%s at %,d ms".formatted(one.connection, one.sinceNs / NS_PER_MS))
        .toList();
  }
}
