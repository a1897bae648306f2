package dev.tidemark.node;

import dev.tidemark.env.Dialer;
import dev.tidemark.env.ObjectStores;
import dev.tidemark.env.Shard;
import dev.tidemark.link.LinkDialers;
import java.util.List;

/**
 * The dialers with which a node connects to other nodes. Each uses TLS if its target listener
 * requires it.
 *
 * @param brokers one for each data shard, to the inter-broker listener
 * @param controller on shard 0, to the controller listener
 * @param quorum on the control shard, to the controller listener
 * @param links one for each data shard, to the sources of links
 * @param stores reach the bucket of tiered storage
 * @param probe on the control shard; only checks whether a port is open, without a handshake
 */
public record NodeDialers(
    List<Dialer> brokers,
    Dialer controller,
    Dialer quorum,
    Dialer probe,
    List<LinkDialers> links,
    ObjectStores stores) {
  /** Without access to other clusters. */
  public NodeDialers(List<Dialer> brokers, Dialer controller, Dialer quorum, Dialer probe) {
    this(brokers, controller, quorum, probe, List.of(), ObjectStores.NONE);
  }

  public NodeDialers withLinks(List<LinkDialers> toSources) {
    return new NodeDialers(brokers, controller, quorum, probe, toSources, stores);
  }

  public NodeDialers withStores(ObjectStores toBuckets) {
    return new NodeDialers(brokers, controller, quorum, probe, links, toBuckets);
  }

  LinkDialers linksOf(int index, Shard shard) {
    return links.isEmpty() ? LinkDialers.none(shard) : links.get(index);
  }

  /** For a network without encryption, with one dialer for each shard. */
  public NodeDialers(List<Dialer> data, Dialer control) {
    this(data, data.get(0), control, control);
  }

  /** For a standalone node, which connects to no other node. */
  public static NodeDialers none(List<Shard> data, Shard control) {
    return new NodeDialers(
        data.stream().map(NodeDialers::unreachable).toList(), unreachable(control));
  }

  private static Dialer unreachable(Shard shard) {
    return (host, port, timeoutMs, attempt) ->
        shard.execute(() -> attempt.onUnreachable("this node has no network"));
  }
}
