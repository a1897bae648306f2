package dev.tidemark.server.node;

import dev.tidemark.config.BrokerConfig;
import dev.tidemark.config.ListenerAddress;
import dev.tidemark.network.SaslListener;
import dev.tidemark.server.BackgroundPool;
import dev.tidemark.server.NodeAddresses;
import dev.tidemark.server.SecureRandomness;
import dev.tidemark.server.join.Founder;
import dev.tidemark.server.net.ConnectionAdmission;
import dev.tidemark.server.net.ListenerLimit;
import dev.tidemark.server.net.NettyIo;
import dev.tidemark.server.net.NettyListener;
import dev.tidemark.server.net.NettyShard;
import dev.tidemark.server.net.NetworkConfig;
import dev.tidemark.server.net.ShardNetwork;
import dev.tidemark.server.tls.NodeTls;
import java.io.Closeable;
import java.io.IOException;
import java.io.InterruptedIOException;
import java.util.List;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** The controller listener of a node that is not formatted yet, with its usual TLS and SASL. */
final class FounderListener implements Closeable {
  private static final Logger LOG = LoggerFactory.getLogger(FounderListener.class);

  private final NodeTls tls;
  private final NodeSasl sasl;
  private final BackgroundPool pool = new BackgroundPool(1);
  private final NettyShard shard;
  private final ShardNetwork network;
  private @Nullable NettyListener listener;

  private FounderListener(BrokerConfig config) {
    tls = new NodeTls(config);
    sasl = new NodeSasl(config, 0);
    shard =
        new NettyShard(
            "founder",
            NettyIo.choose(),
            pool,
            new SecureRandomness(),
            (name, failure) -> LOG.error("An internal error on {}.", name, failure));
    network = ShardNetwork.across(List.of(shard), NetworkConfig.of(config)).get(0);
  }

  static FounderListener open(BrokerConfig config, Founder founder)
      throws IOException, InterruptedException {
    FounderListener opened = new FounderListener(config);
    try {
      opened.bind(config, founder);
      return opened;
    } catch (IOException | InterruptedException | RuntimeException e) {
      opened.close();
      throw e;
    }
  }

  private void bind(BrokerConfig config, Founder founder) throws IOException, InterruptedException {
    sasl.open();
    ListenerAddress address = config.allListeners().controllers().get(0);
    SaslListener authentication =
        sasl.listenersFor(address.name(), List.of(shard)).stream().findFirst().orElse(null);
    var part =
        new NettyListener.OnShard(
            new ConnectionAdmission(network, null, false, ListenerLimit.of(config, address.name())),
            founder.acceptor(shard, authentication));
    NettyListener bound =
        new NettyListener(
            List.of(part), address.name(), address.securityProtocol(), tls.of(address.name()));
    listener = bound;
    NodeAddresses own = new NodeAddresses(config);
    own.warn();
    var _ = own.onBound(address, bound.bind(NodeAddresses.toBind(address)));
    bound.accept();
    shard.execute(() -> founder.onListening(shard));
  }

  @Override
  public void close() throws IOException {
    try {
      if (listener != null) {
        listener.close();
      }
      network.close();
      sasl.close();
      pool.stop();
      shard.stop();
      tls.close();
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
      throw new InterruptedIOException("interrupted while closing the controller listener");
    }
  }
}
