package dev.tidemark.node;

import dev.tidemark.controller.liveness.BrokerProbe;
import dev.tidemark.env.Connection;
import dev.tidemark.env.Dialer;
import dev.tidemark.metadata.InterBrokerListener;
import java.util.function.Consumer;
import org.apache.kafka.common.Node;
import org.apache.kafka.metadata.BrokerRegistration;

/** Probes a broker's inter-broker listener by connecting to it, on the dialer's shard. */
final class ListenerProbe implements BrokerProbe {
  private static final long TIMEOUT_MS = 1_000;

  private final Dialer dialer;
  private final String interBrokerListener;

  /** {@code interBrokerListener} is empty on a controller-only node that has none configured. */
  ListenerProbe(Dialer dialer, String interBrokerListener) {
    this.dialer = dialer;
    this.interBrokerListener = interBrokerListener;
  }

  @Override
  public void probe(BrokerRegistration broker, Consumer<Outcome> whenDone) {
    Node node = InterBrokerListener.of(broker, interBrokerListener);
    if (node == null) {
      whenDone.accept(Outcome.UNCLEAR);
    } else {
      dialer.connect(node.host(), node.port(), TIMEOUT_MS, new ProbeAttempt(whenDone));
    }
  }

  private record ProbeAttempt(Consumer<Outcome> whenDone) implements Dialer.Attempt {
    @Override
    public Connection.Listener onConnected(Connection connection) {
      connection.close();
      whenDone.accept(Outcome.UNCLEAR);
      return Connection.Listener.DISCARDING;
    }

    @Override
    public void onRefused() {
      whenDone.accept(Outcome.REFUSED);
    }

    @Override
    public void onUnreachable(String reason) {
      whenDone.accept(Outcome.UNCLEAR);
    }
  }
}
