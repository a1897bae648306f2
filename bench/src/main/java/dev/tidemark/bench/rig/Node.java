package dev.tidemark.bench.rig;

import java.io.IOException;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.stream.Collectors;
import org.apache.kafka.common.security.scram.ScramLoginModule;

/**
 * The id, the address and the ports of a node. A spec's listeners decide which ports are in use.
 */
public record Node(
    int id,
    String host,
    int clientPort,
    int controllerPort,
    int httpPort,
    int replicationPort,
    int proxyPort,
    int loginPort) {
  static final String SCRAM_MECHANISM = "SCRAM-SHA-512";
  static final String SCRAM_MODULE = ScramLoginModule.class.getName() + " required";

  static Node allocate(int id, String host, Rig rig) throws IOException {
    return new Node(
        id,
        host,
        rig.freePort(),
        rig.freePort(),
        rig.freePort(),
        rig.freePort(),
        rig.freePort(),
        rig.freePort());
  }

  String address(int port) {
    return host + ":" + port;
  }

  /** Returns the listener configs; {@code voters} is empty for a node without a quorum. */
  Map<String, String> listenerConfig(
      ClusterSpec.Listeners kind, List<Node> voters, boolean isBroker) {
    Map<String, String> config = new HashMap<>();
    String clients = "PLAINTEXT://" + address(clientPort);
    config.put("listeners", clients);
    if (!voters.isEmpty()) {
      config.put("process.roles", "broker");
      if (voters.contains(this)) {
        String controller = "CONTROLLER://" + address(controllerPort);
        config.put("process.roles", isBroker ? "broker,controller" : "controller");
        config.put("listeners", isBroker ? clients + "," + controller : controller);
      }
      config.put("controller.listener.names", "CONTROLLER");
      if (isBroker) {
        config.put("inter.broker.listener.name", "PLAINTEXT");
      }
      config.put("listener.security.protocol.map", "CONTROLLER:PLAINTEXT,PLAINTEXT:PLAINTEXT");
      config.put(
          "controller.quorum.bootstrap.servers",
          voters.stream()
              .map(one -> one.address(one.controllerPort))
              .collect(Collectors.joining(",")));
    }
    switch (kind) {
      case PLAIN, NAMESPACED -> {}
      case TLS -> config.put("listener.security.protocol.map", "CONTROLLER:SSL,PLAINTEXT:SSL");
      case SCRAM -> {
        config.merge("listeners", ",APPS://" + address(loginPort), String::concat);
        config.put("listener.security.protocol.map", "CONTROLLER:SSL,PLAINTEXT:SSL,APPS:SASL_SSL");
        config.put("listener.name.apps.sasl.enabled.mechanisms", SCRAM_MECHANISM);
        config.put("listener.name.apps.scram-sha-512.sasl.jaas.config", SCRAM_MODULE + ";");
      }
      case HTTP -> {
        config.put("tidemark.http.listener", address(httpPort));
        config.put("broker.rack", "r" + id);
        config.put(
            "replica.selector.class", "org.apache.kafka.common.replica.RackAwareReplicaSelector");
      }
      case PROXIED -> {
        config.merge("listeners", ",REPLICATION://" + address(replicationPort), String::concat);
        config.merge("listener.security.protocol.map", ",REPLICATION:PLAINTEXT", String::concat);
        config.put("advertised.listeners", clients + ",REPLICATION://" + address(proxyPort));
        config.put("inter.broker.listener.name", "REPLICATION");
      }
    }
    return config;
  }
}
