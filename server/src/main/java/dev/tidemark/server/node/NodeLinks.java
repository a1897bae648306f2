package dev.tidemark.server.node;

import dev.tidemark.config.BrokerConfig;
import dev.tidemark.config.SupportedConfigs;
import dev.tidemark.controller.broker.BrokerIncarnation;
import dev.tidemark.env.Shard;
import dev.tidemark.link.LinkDialers;
import dev.tidemark.node.Broker;
import dev.tidemark.server.call.NodeCallers;
import dev.tidemark.server.link.LinkSyncs;
import dev.tidemark.server.link.SourceCredentials;
import dev.tidemark.server.net.NettyDialer;
import java.util.List;
import java.util.Map;
import java.util.stream.IntStream;
import org.apache.kafka.clients.CommonClientConfigs;
import org.apache.kafka.common.utils.Utils;
import org.jspecify.annotations.Nullable;

/** A broker's part in links. Without {@code tidemark.link.config.dir} it has no socket or timer. */
final class NodeLinks {
  private final BrokerConfig config;
  private final String dir;
  private final SourceCredentials credentials;
  private volatile @Nullable LinkSyncs syncs;

  NodeLinks(BrokerConfig config) {
    this.config = config;
    this.dir =
        config.cluster().isBroker() ? config.get(SupportedConfigs.TIDEMARK_LINK_CONFIG_DIR) : "";
    this.credentials = new SourceCredentials(dir);
  }

  /** One for each data shard; none if links are not configured. */
  List<LinkDialers> dialers(NodeNetwork network, NodeSasl sasl, List<Shard> data) {
    List<NettyDialer> plain = dir.isEmpty() ? List.of() : network.linkDialers();
    return IntStream.range(0, plain.size())
        .mapToObj(i ->
            credentials.dialers(
                data.get(i),
                plain.get(i),
                (dialer, login) -> sasl.authenticating(dialer, login, data.get(i))))
        .toList();
  }

  /** Call once the broker serves. */
  void start(Broker broker, NodeNetwork network, NodeCallers callers, Shard control) {
    if (dir.isEmpty()) {
      return;
    }
    List<BrokerIncarnation.Listener> listeners = network.advertised();
    BrokerIncarnation.Listener own =
        listeners.stream()
            .filter(one -> one.name().equals(config.cluster().interBrokerListener()))
            .findFirst()
            .orElse(listeners.get(0));
    Map<String, String> client = callers.brokerClientConfigs(own.name());
    client.put(
        CommonClientConfigs.BOOTSTRAP_SERVERS_CONFIG, Utils.formatAddress(own.host(), own.port()));
    LinkSyncs started =
        new LinkSyncs(
            new LinkSyncs.Node(config.nodeId(), dir, client, callers.brokers(own.name())),
            broker::committedMetadata,
            credentials);
    syncs = started;
    broker.replication().reportLinks(started::statuses);
    started.watch(control);
  }

  void close() {
    LinkSyncs running = syncs;
    if (running != null) {
      running.close();
    }
    credentials.close();
  }
}
