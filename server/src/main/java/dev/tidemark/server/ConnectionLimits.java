package dev.tidemark.server;

import dev.tidemark.env.ConnectionBounds;
import java.net.InetAddress;
import java.util.HashMap;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/**
 * How many connections a node has, in all and per address, over all its listeners and shards.
 * Thread-safe.
 */
final class ConnectionLimits implements ConnectionBounds {
  private final int descriptors = FileDescriptors.connections(Integer.MAX_VALUE);
  private int max;
  private int maxPerIp;
  private final Map<InetAddress, Integer> overrides;
  private final Map<InetAddress, Integer> perIp = new HashMap<>();
  private final ConnectionRate rate = new ConnectionRate(Integer.MAX_VALUE);
  private int all;

  /**
   * @param max max.connections
   * @param maxPerIp max.connections.per.ip
   * @param overrides max.connections.per.ip.overrides: other limits for some addresses
   */
  ConnectionLimits(int max, int maxPerIp, Map<InetAddress, Integer> overrides) {
    this.max = max;
    this.maxPerIp = maxPerIp;
    this.overrides = Map.copyOf(overrides);
  }

  @Override
  public synchronized void maxConnections(int count) {
    max = FileDescriptors.connections(count);
  }

  @Override
  public synchronized void maxConnectionsPerIp(int count) {
    maxPerIp = count;
  }

  @Override
  public void maxConnectionCreationRate(int perSecond) {
    rate.set(perSecond);
  }

  ConnectionRate rate() {
    return rate;
  }

  synchronized int all() {
    return all;
  }

  /**
   * Counts a connection in, and returns the limit that it exceeds as key=value, or null.
   *
   * @param exempt only the file descriptor limit applies in place of max.connections
   */
  synchronized @Nullable String add(InetAddress ip, boolean exempt) {
    all++;
    int ofIp = perIp.merge(ip, 1, Integer::sum);
    if (all > descriptors) {
      return "the limit of " + descriptors + " connections that follows from ulimit -n";
    }
    if (all > max && !exempt) {
      return "max.connections=" + max;
    }
    Integer override = overrides.get(ip);
    if (ofIp > (override == null ? maxPerIp : override)) {
      return override == null
          ? "max.connections.per.ip=" + maxPerIp
          : "max.connections.per.ip.overrides=" + ip.getHostAddress() + ":" + override;
    }
    return null;
  }

  /** Counts one out that was counted in. */
  synchronized void remove(InetAddress ip) {
    all--;
    perIp.computeIfPresent(ip, (unused, count) -> count == 1 ? null : count - 1);
  }
}
