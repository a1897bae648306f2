package dev.tidemark.protocol;

import org.apache.kafka.common.message.BrokerRegistrationRequestData;

/**
 * The tagged field of BrokerRegistration with the broker's latest epoch in its own copy of the
 * metadata. It lets the controller distinguish a new incarnation from an old one whose request was
 * delayed.
 */
public final class KnownRegistrationField {
  private static final int TAG = 10_002;

  private KnownRegistrationField() {}

  /** Adds the field. {@code brokerEpoch} is -1 if the broker has seen no registration. */
  public static void put(BrokerRegistrationRequestData request, long brokerEpoch) {
    TaggedLong.put(request, TAG, brokerEpoch);
  }

  /** True if the sender had not seen the registration with this epoch. False without the field. */
  public static boolean isOlderThan(BrokerRegistrationRequestData request, long brokerEpoch) {
    return TaggedLong.get(request, TAG, brokerEpoch) < brokerEpoch;
  }
}
