package dev.tidemark.server.net;

import dev.tidemark.env.Connection;
import java.util.List;

/** Creates listeners that treat every peer as a client. */
public final class ClientListeners {
  private ClientListeners() {}

  public static NettyListener create(
      ShardNetwork network, String name, Connection.Acceptor acceptor) {
    return new NettyListener(
        List.of(
            new NettyListener.OnShard(
                new ConnectionAdmission(network, null, false, ListenerLimit.none()), acceptor)),
        name,
        "PLAINTEXT",
        null);
  }
}
