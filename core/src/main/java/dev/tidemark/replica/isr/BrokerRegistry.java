package dev.tidemark.replica.isr;

/** Broker state according to the committed metadata. Called on the partition's shard. */
public interface BrokerRegistry {
  /**
   * Whether the broker may be in an ISR: it is registered with exactly this epoch, and is neither
   * fenced nor in controlled shutdown (KIP-841, KIP-903).
   */
  boolean isEligible(int brokerId, long brokerEpoch);

  /** Whether the broker is registered and unfenced, with any epoch. */
  boolean isAlive(int brokerId);

  /** This broker's own broker epoch. */
  long ownEpoch();

  /** Whether some broker may recognize a promotion only by its marker. */
  default boolean needPromotionMarkers() {
    return true;
  }
}
