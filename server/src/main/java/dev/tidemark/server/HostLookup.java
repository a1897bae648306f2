package dev.tidemark.server;

import java.net.InetAddress;
import java.net.NetworkInterface;
import java.net.SocketException;
import java.net.UnknownHostException;
import java.util.Optional;
import org.slf4j.LoggerFactory;

/** Host names as this machine sees them. Each call may wait for DNS. */
interface HostLookup {
  HostLookup SYSTEM = new HostLookup() {};

  default String ownName() {
    try {
      return InetAddress.getLocalHost().getCanonicalHostName();
    } catch (UnknownHostException e) {
      LoggerFactory.getLogger(HostLookup.class)
          .warn(
              "Cannot resolve this machine's host name ({}); advertising localhost.",
              e.getMessage());
      return "localhost";
    }
  }

  /** Empty for an unknown name. */
  default Optional<InetAddress> resolve(String host) {
    try {
      return Optional.of(InetAddress.getByName(host));
    } catch (UnknownHostException e) {
      return Optional.empty();
    }
  }

  default boolean isThisMachine(String host) {
    InetAddress address = resolve(host).orElse(null);
    try {
      return address != null
          && (address.isLoopbackAddress() || NetworkInterface.getByInetAddress(address) != null);
    } catch (SocketException e) {
      return false; // the caller falls back to another name, and logs which
    }
  }
}
