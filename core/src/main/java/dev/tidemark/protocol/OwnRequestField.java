package dev.tidemark.protocol;

import org.apache.kafka.common.message.EnvelopeRequestData;

/**
 * Marks an Envelope that carries the broker's own request, such as the creation of an internal
 * topic. The broker cannot name its principal, since it does not know how the controller maps its
 * identity.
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
