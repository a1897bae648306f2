package dev.tidemark.metadata;

import dev.tidemark.protocol.field.PrivateName;
import java.util.Set;
import org.apache.kafka.common.Node;
import org.apache.kafka.common.message.BrokerRegistrationRequestData;
import org.apache.kafka.metadata.BrokerRegistration;
import org.jspecify.annotations.Nullable;

/**
 * The name of a broker's inter-broker listener, stored with its registration. Other nodes need it
 * because the broker's other listeners may advertise addresses that only clients can reach. The
 * name is encoded in a feature name because snapshots drop unknown tagged fields.
 */
public final class InterBrokerListener {
  private static final String FEATURE_PREFIX = PrivateName.INTER_BROKER_LISTENER.text();

  private InterBrokerListener() {}

  /** Names the listener in a registration request. */
  public static void put(BrokerRegistrationRequestData request, String listenerName) {
    request
        .features()
        .add(
            new BrokerRegistrationRequestData.Feature()
                .setName(FEATURE_PREFIX + listenerName)
                .setMaxSupportedVersion((short) 1));
  }

  /** Whether the broker has registered this listener as its inter-broker listener. */
  public static boolean isOf(BrokerRegistration broker, String listenerName) {
    return broker.supportedFeatures().containsKey(FEATURE_PREFIX + listenerName);
  }

  /**
   * Returns the address of the broker's inter-broker listener, or null if that listener cannot be
   * identified.
   *
   * @param configuredName this node's own inter-broker listener name, used for 0.1.0 brokers, which
   *     register no name
   */
  public static @Nullable Node of(BrokerRegistration broker, String configuredName) {
    Set<String> names = broker.listeners().keySet();
    String name =
        names.stream()
            .filter(one -> names.size() == 1 || isOf(broker, one))
            .findFirst()
            .orElse(configuredName);
    return broker.node(name).orElse(null);
  }
}
