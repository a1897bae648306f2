package dev.tidemark.network;

import java.net.InetAddress;
import org.apache.kafka.common.network.ClientInformation;
import org.apache.kafka.common.network.ListenerName;
import org.apache.kafka.common.security.auth.KafkaPrincipal;
import org.apache.kafka.common.security.auth.SecurityProtocol;

/** The identity and address of the client on a connection. */
public record ClientContext(
    String connectionId,
    InetAddress address,
    int port,
    KafkaPrincipal principal,
    ListenerName listenerName,
    SecurityProtocol securityProtocol,
    ClientInformation software) {

  /**
   * Names the client for fair shares. A client id would not do, since its default changes with each
   * instance.
   */
  public String principalAndHost() {
    return principal + " at " + address.getHostAddress();
  }

  /** Returns a copy with the authenticated principal. */
  ClientContext withPrincipal(KafkaPrincipal authenticated) {
    return new ClientContext(
        connectionId, address, port, authenticated, listenerName, securityProtocol, software);
  }

  /** Returns a copy with the client's software name and version (KIP-511). */
  public ClientContext withSoftware(ClientInformation newSoftware) {
    return new ClientContext(
        connectionId, address, port, principal, listenerName, securityProtocol, newSoftware);
  }
}
