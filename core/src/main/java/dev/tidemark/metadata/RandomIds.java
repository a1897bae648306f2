package dev.tidemark.metadata;

import dev.tidemark.env.Randomness;
import org.apache.kafka.common.Uuid;

/** Generates ids for topics, log directories, clusters and incarnations. */
public final class RandomIds {
  private RandomIds() {}

  /**
   * A version 4 UUID that Kafka does not reserve. It does not start with a dash, which tools would
   * parse as an option.
   */
  public static Uuid next(Randomness randomness) {
    while (true) {
      long high = (randomness.nextLong() & 0xFFFFFFFFFFFF0FFFL) | 0x4000L;
      long low = (randomness.nextLong() & 0x3FFFFFFFFFFFFFFFL) | 0x8000000000000000L;
      Uuid id = new Uuid(high, low);
      if (!Uuid.RESERVED.contains(id) && !id.toString().startsWith("-")) {
        return id;
      }
    }
  }
}
