package dev.tidemark.server.net;

import dev.tidemark.env.ConnectionBounds;
import dev.tidemark.server.fs.FileDescriptors;
import io.netty.util.NetUtil;
import java.net.InetAddress;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Counts and limits a node's connections, in total and per address, across all listeners and
 * shards. Thread-safe.
 */
public final class ConnectionLimits implements ConnectionBounds {
  private static final Logger LOG = LoggerFactory.getLogger(ConnectionLimits.class);

  private final int descriptors = FileDescriptors.connections(Integer.MAX_VALUE);
  private int max;
  private int maxPerIp;
  private final Map<InetAddress, Integer> staticOverrides;
  private Map<InetAddress, Integer> overrides;
  private final Map<InetAddress, Integer> perIp = new HashMap<>();
  private final ConnectionRate rate = new ConnectionRate(Integer.MAX_VALUE);
  private int total;

  /**
   * @param max max.connections
   * @param maxPerIp max.connections.per.ip
   * @param overrides max.connections.per.ip.overrides: other limits for some addresses
   */
  ConnectionLimits(int max, int maxPerIp, Map<InetAddress, Integer> overrides) {
    this.max = max;
    this.maxPerIp = maxPerIp;
    this.staticOverrides = Map.copyOf(overrides);
    this.overrides = staticOverrides;
  }

  @Override
  public synchronized void maxConnections(int count) {
    max = FileDescriptors.connections(count);
  }

  @Override
  public synchronized void maxConnectionsPerIp(int count) {
    maxPerIp = count;
  }

  /**
   * Replaces the per-address limits. This runs on a shard and must not block on DNS, so a host name
   * works only if it was resolved at startup.
   */
  @Override
  public synchronized void maxConnectionsPerIpOverrides(List<String> pairs) {
    Map<InetAddress, Integer> updated = new HashMap<>();
    for (String pair : pairs) {
      int colon = pair.lastIndexOf(':');
      InetAddress address = addressOf(pair.substring(0, colon));
      if (address == null) {
        LOG.warn(
            "Ignoring {} in max.connections.per.ip.overrides: use an IP address, or put the host name in server.properties.",
            pair);
      } else {
        updated.put(address, Integer.parseInt(pair.substring(colon + 1)));
      }
    }
    overrides = updated;
  }

  private @Nullable InetAddress addressOf(String host) {
    // Unlike getHostName, toString never looks a name up.
    return staticOverrides.keySet().stream()
        .filter(known -> known.toString().startsWith(host + "/"))
        .findFirst()
        .orElseGet(() -> NetUtil.createInetAddressFromIpAddressString(host));
  }

  @Override
  public void maxConnectionCreationRate(int perSecond) {
    rate.set(perSecond);
  }

  public ConnectionRate rate() {
    return rate;
  }

  synchronized int total() {
    return total;
  }

  /**
   * Counts a connection, and returns the limit that it exceeds as key=value, or null.
   *
   * @param exempt whether max.connections is waived; the file descriptor limit still applies
   */
  synchronized @Nullable String add(InetAddress ip, boolean exempt) {
    total++;
    int ipCount = perIp.merge(ip, 1, Integer::sum);
    if (total > descriptors) {
      return "the limit of " + descriptors + " connections that follows from ulimit -n";
    }
    if (total > max && !exempt) {
      return "max.connections=" + max;
    }
    Integer override = overrides.get(ip);
    if (ipCount > (override == null ? maxPerIp : override)) {
      return override == null
          ? "max.connections.per.ip=" + maxPerIp
          : "max.connections.per.ip.overrides=" + ip.getHostAddress() + ":" + override;
    }
    return null;
  }

  /** Reverses {@link #add}. */
  synchronized void remove(InetAddress ip) {
    total--;
    perIp.computeIfPresent(ip, (_, count) -> count == 1 ? null : count - 1);
  }
}
