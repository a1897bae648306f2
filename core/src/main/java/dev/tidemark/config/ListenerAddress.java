package dev.tidemark.config;

import java.util.Locale;

/**
 * A listener as written in server.properties: {@code NAME://host:port}.
 *
 * @param name in upper case
 * @param host empty for all local addresses or, if advertised, for this machine's name
 * @param port 0 for any free port
 * @param securityProtocol such as PLAINTEXT
 */
public record ListenerAddress(String name, String host, int port, String securityProtocol) {

  /** Parses one element of {@code key}; throws {@link InvalidConfigException}. */
  static ListenerAddress parse(String key, String text, ListenerProtocols protocols) {
    int scheme = text.indexOf("://");

    if (scheme <= 0) {
      throw malformed(key, text);
    }
    String name = text.substring(0, scheme).toUpperCase(Locale.ROOT);
    HostPort address;
    try {
      address = HostPort.parse(text.substring(scheme + 3));
    } catch (IllegalArgumentException e) {
      throw malformed(key, text);
    }
    return new ListenerAddress(name, address.host(), address.port(), protocols.of(key, text, name));
  }

  /** This listener with another host. */
  public ListenerAddress withHost(String newHost) {
    return new ListenerAddress(name, newHost, port, securityProtocol);
  }

  /** This listener with another port. */
  public ListenerAddress withPort(int newPort) {
    return new ListenerAddress(name, host, newPort, securityProtocol);
  }

  /** Whether a host is one of the spellings of all local addresses. */
  public static boolean isAnyAddress(String host) {
    return host.equals("0.0.0.0") || host.equals("::");
  }

  @Override
  public String toString() {
    return name + "://" + hostAndPort();
  }

  /** HOST:PORT, with an IPv6 address in brackets. */
  public String hostAndPort() {
    return (host.indexOf(':') >= 0 ? "[" + host + "]" : host) + ":" + port;
  }

  private static InvalidConfigException malformed(String key, String text) {
    return InvalidConfigException.of(
        key, text, "must be NAME://HOST:PORT with a port from 0 to 65535 (HOST may be empty)");
  }
}
