package dev.tidemark.controller.broker;

import java.util.List;
import java.util.Optional;
import org.apache.kafka.common.Uuid;
import org.apache.kafka.common.message.BrokerRegistrationRequestData;

/**
 * One incarnation of a broker, as it registers with the controller.
 *
 * @param incarnationId a new id for every start
 * @param listeners the advertised listeners, with resolved hosts and ports
 * @param directoryIds the ids of its log directories
 */
public record BrokerIncarnation(
    int brokerId,
    Uuid incarnationId,
    List<Listener> listeners,
    Optional<String> rack,
    List<Uuid> directoryIds) {
  public BrokerIncarnation {
    listeners = List.copyOf(listeners);
    directoryIds = List.copyOf(directoryIds);
  }

  /**
   * Builds this incarnation's BrokerRegistration request.
   *
   * @param previousBrokerEpoch the epoch of the previous incarnation if none of its writes were
   *     lost, otherwise -1
   */
  public BrokerRegistrationRequestData registration(String clusterId, long previousBrokerEpoch) {
    return RegistrationDecision.request(this, previousBrokerEpoch).setClusterId(clusterId);
  }

  /**
   * An advertised address.
   *
   * @param securityProtocol Kafka's id of the protocol, 0 = PLAINTEXT
   */
  public record Listener(String name, String host, int port, short securityProtocol) {}
}
