package dev.tidemark.protocol;

import org.apache.kafka.common.message.EnvelopeRequestData;

/**
 * Marks an Envelope whose request is the broker's own, such as the creation of an internal topic. A
 * broker does not know which principal the controller maps it to, so it cannot name that.
 */
public final class OwnRequestField {
  private static final int TAG = 10_100;

  private OwnRequestField() {}

  public static void put(EnvelopeRequestData envelope) {
    TaggedLong.put(envelope, TAG, 1);
  }

  public static boolean isIn(EnvelopeRequestData envelope) {
    return TaggedLong.get(envelope, TAG, 0) == 1;
  }
}
