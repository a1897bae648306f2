package dev.tidemark.log.epoch;

import dev.tidemark.protocol.field.PrivateField;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.List;
import org.apache.kafka.common.protocol.Message;
import org.jspecify.annotations.Nullable;

/**
 * Identifies the records of a log by their leader epochs, so that state which is stored elsewhere
 * can be checked against a later leader's log (as in KIP-279).
 *
 * @param leaderEpoch of the leader that had this log; above all of {@code epochs} on a mirror
 * @param epochs ascending; the last one reaches to {@code endOffset}, which is exclusive
 */
public record EpochHistory(
    int leaderEpoch, long highWatermark, long endOffset, List<EpochStart> epochs) {
  /** Bounds what each stored record carries. */
  private static final int MAX_COMMITTED_EPOCHS = 8;

  private static final int HEADER_BYTES = Integer.BYTES + 2 * Long.BYTES;
  private static final int EPOCH_BYTES = Integer.BYTES + Long.BYTES;

  /**
   * The last few epochs below the high watermark, which only a loss of committed records changes.
   */
  public EpochHistory committed() {
    return committedBelow(highWatermark);
  }

  /** Like {@link #committed}, for a lower high watermark. */
  public EpochHistory committedBelow(long offset) {
    int count = epochs.size();
    while (count > 0 && epochs.get(count - 1).startOffset() >= offset) {
      count--;
    }
    List<EpochStart> last = epochs.subList(Math.max(0, count - MAX_COMMITTED_EPOCHS), count);
    return new EpochHistory(leaderEpoch, offset, offset, List.copyOf(last));
  }

  /**
   * The offset from which a later log may have other records than this one; {@link #endOffset} if
   * nothing was lost. {@code later} must list all epochs from its log start offset on.
   */
  public long divergenceFrom(EpochHistory later) {
    long limit = Math.min(endOffset, later.endOffset);
    int own = epochs.size() - 1;
    int other = later.epochs.size() - 1;
    while (own >= 0 && other >= 0) {
      EpochStart theirs = later.epochs.get(other);
      EpochStart ours = epochs.get(own);
      if (theirs.epoch() == ours.epoch()) {
        break;
      } else if (theirs.epoch() > ours.epoch()) {
        limit = Math.min(limit, theirs.startOffset());
        other--;
      } else {
        limit = Math.min(limit, ours.startOffset());
        own--;
      }
    }
    return limit;
  }

  /** Adds this to a struct as a tagged field, and returns the struct. */
  public <M extends Message> M addTo(M struct) {
    ByteBuffer field = ByteBuffer.allocate(HEADER_BYTES + epochs.size() * EPOCH_BYTES);
    field.putInt(leaderEpoch).putLong(highWatermark).putLong(endOffset);
    epochs.forEach(one -> field.putInt(one.epoch()).putLong(one.startOffset()));
    PrivateField.EPOCH_HISTORY.put(struct, field.array());
    return struct;
  }

  /** Returns null if the struct has none, as when an earlier release wrote it. */
  public static @Nullable EpochHistory in(Message struct) {
    ByteBuffer field = PrivateField.EPOCH_HISTORY.bufferIn(struct, HEADER_BYTES);
    if (field == null) {
      return null;
    }
    int leaderEpoch = field.getInt();
    long highWatermark = field.getLong();
    long endOffset = field.getLong();
    List<EpochStart> epochs = new ArrayList<>();
    while (field.remaining() >= EPOCH_BYTES) {
      epochs.add(new EpochStart(field.getInt(), field.getLong()));
    }
    return new EpochHistory(leaderEpoch, highWatermark, endOffset, List.copyOf(epochs));
  }
}
