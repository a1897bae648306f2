package dev.tidemark.server.net;

import dev.tidemark.config.BrokerConfig;
import dev.tidemark.server.fs.FileDescriptors;
import java.net.InetAddress;
import java.net.UnknownHostException;
import java.util.LinkedHashMap;
import java.util.Map;

/**
 * The limits and buffer sizes of a node's network, with Kafka's config for each.
 *
 * @param sendBufferBytes socket.send.buffer.bytes; -1 lets the kernel size the buffer
 * @param receiveBufferBytes socket.receive.buffer.bytes; -1 lets the kernel size the buffer
 * @param backlog socket.listen.backlog.size
 * @param maxRequestBytes socket.request.max.bytes: the largest frame
 * @param maxQueuedBytes queued.max.request.bytes: the memory for received frames
 * @param maxIdleMs connections.max.idle.ms; -1 never closes idle connections
 * @param maxConnections max.connections
 * @param maxConnectionsPerIp max.connections.per.ip
 * @param maxConnectionsPerIpOverrides max.connections.per.ip.overrides
 */
public record NetworkConfig(
    int sendBufferBytes,
    int receiveBufferBytes,
    int backlog,
    int maxRequestBytes,
    long maxQueuedBytes,
    long maxIdleMs,
    int maxConnections,
    int maxConnectionsPerIp,
    Map<InetAddress, Integer> maxConnectionsPerIpOverrides) {
  /** The limit used when queued.max.request.bytes is -1, so that memory is always bounded. */
  public static final long DEFAULT_MAX_QUEUED_BYTES = 128L << 20;

  public static NetworkConfig defaults() {
    return new NetworkConfig(
        -1,
        -1,
        50,
        100 << 20,
        DEFAULT_MAX_QUEUED_BYTES,
        600_000,
        Integer.MAX_VALUE,
        Integer.MAX_VALUE,
        Map.of());
  }

  public static NetworkConfig of(BrokerConfig config) {
    DirectMemory memory = DirectMemory.ofProcess();
    return new NetworkConfig(
        config.socketSendBufferBytes(),
        config.socketReceiveBufferBytes(),
        config.socketListenBacklogSize(),
        memory.largestRequestBytes(config),
        memory.requestBytes(config),
        config.connectionsMaxIdleMs(),
        FileDescriptors.connections(config.maxConnections()),
        config.maxConnectionsPerIp(),
        addresses(config.maxConnectionsPerIpOverrides()));
  }

  /**
   * The limits for connections from other nodes. The request size and idle time are never below
   * their defaults, however clients are restricted.
   */
  public NetworkConfig forNodeRequests() {
    return betweenNodes(
        Math.max(maxRequestBytes, defaults().maxRequestBytes),
        DirectMemory.ofProcess().nodeRequestBytes());
  }

  /**
   * The limits for connections to other nodes. Only direct memory limits a response's size, because
   * a Fetch response holds at least one batch, whatever size the request asked for.
   */
  public NetworkConfig forResponses() {
    DirectMemory memory = DirectMemory.ofProcess();
    return betweenNodes(
        (int) Math.min(Integer.MAX_VALUE, memory.maxBytes()), memory.responseBytes());
  }

  private NetworkConfig betweenNodes(int maxFrameBytes, long memoryBytes) {
    return new NetworkConfig(
        sendBufferBytes,
        receiveBufferBytes,
        backlog,
        maxFrameBytes,
        memoryBytes,
        maxIdleMs > 0 ? Math.max(maxIdleMs, defaults().maxIdleMs) : maxIdleMs,
        FileDescriptors.nodeConnections(),
        Integer.MAX_VALUE,
        Map.of());
  }

  private static Map<InetAddress, Integer> addresses(Map<String, Integer> byHost) {
    Map<InetAddress, Integer> byAddress = new LinkedHashMap<>();
    byHost.forEach((host, count) -> {
      try {
        byAddress.put(InetAddress.getByName(host), count);
      } catch (UnknownHostException e) {
        throw new IllegalArgumentException(
            "max.connections.per.ip.overrides names the host %s, which cannot be resolved"
                .formatted(host),
            e);
      }
    });
    return byAddress;
  }
}
