package dev.tidemark.log.manifest;

import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.List;

/**
 * When a range of records had arrived at the partition's leader.
 *
 * @param endOffset exclusive
 * @param leaderEpoch that of the last record, which reveals whether it was truncated since
 * @param timeMs no record of the range arrived later; {@link #NO_TIME} if it has only epoch markers
 */
public record Arrival(long startOffset, long endOffset, int leaderEpoch, long timeMs) {
  public static final long NO_TIME = -1;
  private static final int BYTES = 3 * Long.BYTES + Integer.BYTES;

  /** This range together with the one that follows it. */
  public Arrival plus(Arrival next) {
    return new Arrival(
        startOffset, next.endOffset, next.leaderEpoch, Math.max(timeMs, next.timeMs));
  }

  /** The latest time of the ranges that overlap these offsets, or {@link #NO_TIME}. */
  public static long latestMs(List<Arrival> arrivals, long startOffset, long endOffset) {
    long latestMs = NO_TIME;
    for (Arrival one : arrivals) {
      if (one.startOffset < endOffset && one.endOffset > startOffset) {
        latestMs = Math.max(latestMs, one.timeMs);
      }
    }
    return latestMs;
  }

  public static byte[] toBytes(List<Arrival> arrivals) {
    ByteBuffer to = ByteBuffer.allocate(arrivals.size() * BYTES);
    for (Arrival one : arrivals) {
      to.putLong(one.startOffset).putLong(one.endOffset);
      to.putInt(one.leaderEpoch).putLong(one.timeMs);
    }
    return to.array();
  }

  /** Reads as many ranges as the buffer has left. */
  public static List<Arrival> readAll(ByteBuffer from) {
    List<Arrival> arrivals = new ArrayList<>();
    while (from.remaining() >= BYTES) {
      arrivals.add(new Arrival(from.getLong(), from.getLong(), from.getInt(), from.getLong()));
    }
    return List.copyOf(arrivals);
  }
}
