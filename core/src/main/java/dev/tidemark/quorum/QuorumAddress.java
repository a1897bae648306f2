package dev.tidemark.quorum;

import java.net.InetSocketAddress;

/** The host and port of a quorum node. */
public record QuorumAddress(String host, int port) {
  /** Does no DNS lookup; the transport resolves the name when it connects. */
  InetSocketAddress unresolved() {
    return InetSocketAddress.createUnresolved(host, port);
  }
}
