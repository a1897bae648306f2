package dev.tidemark.fuzz.generated;

/**
 * The one large array of a request that {@link ShardTimes} measures. All other arrays have one
 * entry.
 *
 * @param path of the array, as in {@link Field#path}
 */
record Bulk(String path, int entries, Keys keys) {
  /** How the entries differ. */
  enum Keys {
    /** The names t0, t1 and so on, the ids of those topics, or consecutive numbers. */
    NUMBERED,
    /** Names and ids with the same {@code hashCode}. */
    COLLIDING,
    REPEATED
  }

  String name(int index) {
    return keys == Keys.COLLIDING
        ? "t" + Integer.toBinaryString(1 << 18 | index).replace("0", "Aa").replace("1", "BB")
        : "t" + index;
  }
}
