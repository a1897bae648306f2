package dev.tidemark.protocol;

import org.apache.kafka.common.message.BrokerRegistrationRequestData;

/**
 * The epoch of its own last registration that a broker has seen in the metadata when it registers:
 * a tagged field of our own. It tells a new run from an old one whose request has come late.
 */
public final class KnownRegistrationField {
  private static final int TAG = 10_002;

  private KnownRegistrationField() {}

  /** Puts it into a request; -1 if the broker knows of none. */
  public static void put(BrokerRegistrationRequestData request, long brokerEpoch) {
    TaggedLong.put(request, TAG, brokerEpoch);
  }

  /** True if the request says that it knows nothing of the registration with that epoch. */
  public static boolean isOlderThan(BrokerRegistrationRequestData request, long brokerEpoch) {
    return TaggedLong.get(request, TAG, brokerEpoch) < brokerEpoch;
  }
}
