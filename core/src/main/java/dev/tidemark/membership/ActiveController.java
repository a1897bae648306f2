package dev.tidemark.membership;

import dev.tidemark.quorum.Leadership;
import dev.tidemark.quorum.QuorumAddress;
import org.jspecify.annotations.Nullable;

/**
 * The known active controller.
 *
 * @param nodeId -1 while none is known
 * @param epoch the quorum epoch
 * @param isLocal whether it runs in this process and is already active
 * @param address null while unknown, or if it has none
 */
public record ActiveController(
    int nodeId, int epoch, boolean isLocal, @Nullable QuorumAddress address) {
  /** None is known. */
  public static final ActiveController NONE = new ActiveController(Leadership.NONE, 0, false, null);
}
