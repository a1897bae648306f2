package dev.tidemark.cli.move;

import java.util.ArrayDeque;

/** Estimates when moves end, from how their remaining bytes have fallen recently. */
final class TimeLeft {
  private static final long WINDOW_MS = 60_000;

  /** How long moves may take to reach their rate. */
  private static final long START_MS = 10_000;

  private record Sample(long timeMs, int partitions, long bytes) {}

  private final ArrayDeque<Sample> samples = new ArrayDeque<>();

  /** Adds a sample, and returns the line that reports it. */
  String update(long nowMs, int partitions, long bytes) {
    samples.add(new Sample(nowMs, partitions, bytes));
    Sample oldest = samples.element();
    long spanMs = nowMs - oldest.timeMs;
    if (spanMs >= WINDOW_MS) {
      samples.remove();
    }
    String line =
        "%s and %s left".formatted(MoveText.partitions(partitions), MoveText.bytes(bytes));
    // Tiny replicas go first, and their rate says nothing about the rest.
    boolean isTelling = spanMs >= START_MS || oldest.bytes - bytes >= bytes / 100;
    if (bytes > 0 && bytes < oldest.bytes && spanMs > 0 && isTelling) {
      double rate = (oldest.bytes - bytes) * 1_000.0 / spanMs;
      return "%s, about %s at %s/s"
          .formatted(
              line, MoveText.duration((long) Math.ceil(bytes / rate)), MoveText.bytes((long) rate));
    }
    if (bytes > oldest.bytes && spanMs >= START_MS) {
      return line
          + "; producers add more than is copied so far; raise --throttle, or see 'tidemark doctor' if this lasts";
    }
    return spanMs >= WINDOW_MS && partitions >= oldest.partitions
        ? line + "; no progress for a minute, see 'tidemark doctor'"
        : line;
  }
}
