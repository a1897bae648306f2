package dev.tidemark.virtual;

import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.function.BooleanSupplier;

/** Tracks the received frames and the file slices that servers have not released yet. */
public final class HeldFrames {
  private static final long NS_PER_MS = 1_000_000;

  private record Holder(BooleanSupplier isAlive, String source, long sinceNs) {}

  private final Map<Object, Holder> frames = new LinkedHashMap<>();

  HeldFrames() {}

  void add(Object held, BooleanSupplier isAlive, String source, long nowNs) {
    frames.put(held, new Holder(isAlive, source, nowNs));
  }

  void remove(Object held) {
    frames.remove(held);
  }

  /** Describes the frames and slices that a live process has held since before {@code beforeNs}. */
  public List<String> since(long beforeNs) {
    frames.values().removeIf(one -> !one.isAlive.getAsBoolean());
    return frames.values().stream()
        .filter(one -> one.sinceNs < beforeNs)
        .map(one -> "%s at %,d ms".formatted(one.source, one.sinceNs / NS_PER_MS))
        .toList();
  }
}
