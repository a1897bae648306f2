package dev.tidemark.server.http;

import dev.tidemark.config.BrokerConfig;
import dev.tidemark.controller.broker.BrokerIncarnation;
import dev.tidemark.metadata.InterBrokerListener;
import org.apache.kafka.common.Endpoint;
import org.apache.kafka.common.Node;
import org.apache.kafka.common.security.auth.SecurityProtocol;
import org.apache.kafka.common.utils.Utils;
import org.apache.kafka.image.MetadataImage;
import org.apache.kafka.metadata.BrokerRegistration;
import org.jspecify.annotations.Nullable;

/**
 * The HTTP addresses of brokers. A broker whose HTTP listener serves records registers that
 * listener as an additional endpoint. Kafka clients never see it, since they get only the endpoints
 * of the listener that they use.
 */
public final class HttpAddresses {
  /**
   * The endpoint's name. It is lower case so that it cannot clash with a Kafka listener's name and
   * sorts after all of them, because a 0.1.0 controller may probe the first endpoint.
   */
  private static final String ENDPOINT = "tidemark.http";

  private HttpAddresses() {}

  /** Returns the endpoint to register for a bound listener. */
  public static BrokerIncarnation.Listener endpoint(String host, int port, boolean https) {
    return new BrokerIncarnation.Listener(
        ENDPOINT, host, port, (https ? SecurityProtocol.SSL : SecurityProtocol.PLAINTEXT).id);
  }

  /**
   * Returns a broker's base URL, or null if the broker has no URL that a client on this machine can
   * reach.
   */
  public static @Nullable String url(MetadataImage image, BrokerConfig self, int brokerId) {
    BrokerRegistration other = image.cluster().broker(brokerId);
    BrokerRegistration own = image.cluster().broker(self.nodeId());
    Endpoint http = other == null ? null : other.listeners().get(ENDPOINT);
    if (other == null
        || http == null
        || own == null
        || (isLoopback(http.host()) && !machine(own, self).equals(machine(other, self)))) {
      return null;
    }
    boolean https = http.securityProtocol() == SecurityProtocol.SSL;
    return (https ? "https://" : "http://") + Utils.formatAddress(http.host(), http.port());
  }

  private static String machine(BrokerRegistration broker, BrokerConfig self) {
    Node node = InterBrokerListener.of(broker, self.cluster().interBrokerListener());
    if (node == null) {
      return "broker " + broker.id();
    }
    return isLoopback(node.host()) ? "localhost" : node.host();
  }

  private static boolean isLoopback(String host) {
    return host.matches("localhost|127\\..*|::1|0:0:0:0:0:0:0:1");
  }
}
