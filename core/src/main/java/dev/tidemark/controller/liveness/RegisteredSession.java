package dev.tidemark.controller.liveness;

import dev.tidemark.metadata.BrokerControlConfig;
import dev.tidemark.protocol.field.PrivateName;
import org.apache.kafka.common.message.BrokerRegistrationRequestData;
import org.apache.kafka.metadata.BrokerRegistration;
import org.apache.kafka.metadata.VersionRange;

/**
 * A broker's {@code broker.session.timeout.ms}, stored with its registration. No lease outlasts it,
 * so a new active controller knows how long to wait even if its predecessor had a longer timeout.
 *
 * <p>It is stored as a feature range, in seconds, because snapshots drop unknown tagged fields.
 */
public final class RegisteredSession {
  private static final String FEATURE = PrivateName.SESSION_SECONDS.text();
  private static final long MS_PER_S = 1_000;

  private RegisteredSession() {}

  /** Adds the timeout to a request, rounded up to whole seconds. */
  public static void put(BrokerRegistrationRequestData request, long sessionTimeoutMs) {
    long seconds = Math.min(Short.MAX_VALUE, (sessionTimeoutMs + MS_PER_S - 1) / MS_PER_S);
    request
        .features()
        .add(
            new BrokerRegistrationRequestData.Feature()
                .setName(FEATURE)
                .setMaxSupportedVersion((short) seconds));
  }

  /**
   * The broker's registered timeout. A 0.1.0 broker registers none, and is assumed to have that
   * release's default.
   */
  static long timeoutMs(BrokerRegistration broker) {
    VersionRange range = broker.supportedFeatures().get(FEATURE);
    return range == null ? BrokerControlConfig.KAFKA_SESSION_TIMEOUT_MS : range.max() * MS_PER_S;
  }
}
