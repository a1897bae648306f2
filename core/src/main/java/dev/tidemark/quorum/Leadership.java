package dev.tidemark.quorum;

/**
 * The known leader of the metadata log.
 *
 * @param leaderId {@link #NONE} while no leader is known
 * @param epoch the current quorum epoch
 * @param isActive whether this node is the leader and has received all records committed before its
 *     epoch, so that it may act as the active controller
 */
public record Leadership(int leaderId, int epoch, boolean isActive) {
  /** No leader is known. */
  public static final int NONE = -1;

  /** The initial state. */
  public static final Leadership UNKNOWN = new Leadership(NONE, 0, false);
}
