package dev.tidemark.server;

import dev.tidemark.env.Connection;

/** Creates listeners that treat every peer as a client. */
public final class ClientListeners {
  private ClientListeners() {}

  public static NettyListener create(
      ShardNetwork network, String name, Connection.Acceptor acceptor) {
    return new NettyListener(
        new ConnectionAdmission(network, null, false), name, "PLAINTEXT", null, acceptor);
  }
}
