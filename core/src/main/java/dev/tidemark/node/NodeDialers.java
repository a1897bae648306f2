package dev.tidemark.node;

import dev.tidemark.env.Dialer;
import dev.tidemark.env.Shard;

/**
 * How a node calls others. Each dialer encrypts if the listener that it calls requires it.
 *
 * @param brokers on the data shard, to the inter-broker listener
 * @param controller on the data shard, to the controller listener
 * @param quorum on the control shard, to the controller listener
 * @param probe on the control shard; only finds out whether a port is open, without a handshake
 */
public record NodeDialers(Dialer brokers, Dialer controller, Dialer quorum, Dialer probe) {
  /** For a network without encryption, with one dialer for each shard. */
  public NodeDialers(Dialer data, Dialer control) {
    this(data, data, control, control);
  }

  /** For a node that is a whole cluster: there is nobody to call. */
  public static NodeDialers none(Shard data, Shard control) {
    return new NodeDialers(nobody(data), nobody(control));
  }

  private static Dialer nobody(Shard shard) {
    return (host, port, timeoutMs, attempt) ->
        shard.execute(() -> attempt.onUnreachable("this node has no network"));
  }
}
