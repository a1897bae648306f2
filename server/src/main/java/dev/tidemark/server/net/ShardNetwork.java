package dev.tidemark.server.net;

import dev.tidemark.metrics.MetricVisitor;
import dev.tidemark.network.ClientErrorLogLimiter;
import dev.tidemark.shard.ShardPlacement;
import io.netty.buffer.ByteBuf;
import java.util.ArrayList;
import java.util.List;

/**
 * The resources that a shard's listeners share, and their common limits: memory for frames and
 * unsent responses, the connection count, and the read buffer.
 */
public final class ShardNetwork {
  private final NettyShard shard;
  private final NetworkConfig config;
  private final ClientErrorLogLimiter errorLogLimiter;
  private final ConnectionLimits connections;
  private final FrameMemory memory;
  private final PendingResponses unsent;
  private final ByteBuf scratch;
  private boolean sendsImmediately;

  public ShardNetwork(NettyShard shard, NetworkConfig config) {
    this(
        shard,
        config,
        new FrameMemory(config.maxQueuedBytes(), shard, shard.frames()),
        new PendingResponses(DirectMemory.ofProcess().unsentBytes(1)));
  }

  ShardNetwork(
      NettyShard shard, NetworkConfig config, FrameMemory memory, PendingResponses unsent) {
    this(shard, config, memory, unsent, connectionLimits(config));
  }

  private ShardNetwork(
      NettyShard shard,
      NetworkConfig config,
      FrameMemory memory,
      PendingResponses unsent,
      ConnectionLimits connections) {
    this.shard = shard;
    this.config = config;
    this.errorLogLimiter = new ClientErrorLogLimiter(shard.clock(), shard.timers());
    this.connections = connections;
    this.memory = memory;
    this.unsent = unsent;
    this.scratch =
        memory.allocator().directBuffer(FrameReader.SCRATCH_BYTES, FrameReader.SCRATCH_BYTES);
  }

  /**
   * Creates one network for each shard. The networks split the memory limits evenly and share the
   * connection limits.
   */
  public static List<ShardNetwork> across(List<NettyShard> shards, NetworkConfig config) {
    return across(shards, config, shards.size());
  }

  /** Like {@link #across}, but splits the memory only among the shards that take connections. */
  public static List<ShardNetwork> forListeners(List<NettyShard> shards, NetworkConfig config) {
    return across(shards, config, new ShardPlacement(shards.size()).countWithConnections());
  }

  private static List<ShardNetwork> across(
      List<NettyShard> shards, NetworkConfig config, int shares) {
    ConnectionLimits connections = connectionLimits(config);
    OversizePermit permit = new OversizePermit();
    long queuedBytes = Math.max(1, config.maxQueuedBytes() / shares);
    long unsentBytes = DirectMemory.ofProcess().unsentBytes(shares);
    List<ShardNetwork> networks = new ArrayList<>();
    for (NettyShard shard : shards) {
      HeldFrames held = new HeldFrames(shard.clock(), shard.timers());
      FrameMemory memory = new FrameMemory(queuedBytes, shard, shard.frames(), held, permit);
      networks.add(
          new ShardNetwork(shard, config, memory, new PendingResponses(unsentBytes), connections));
    }
    return networks;
  }

  private static ConnectionLimits connectionLimits(NetworkConfig config) {
    return new ConnectionLimits(
        config.maxConnections(),
        config.maxConnectionsPerIp(),
        config.maxConnectionsPerIpOverrides());
  }

  /**
   * Writes each frame to its socket when it is sent, not after the event, for a shard with few
   * frames and long events. Call before any connection is accepted.
   */
  public void sendImmediately() {
    sendsImmediately = true;
  }

  boolean sendsImmediately() {
    return sendsImmediately;
  }

  /** Reports the memory metrics. Called on the shard. */
  public void visit(MetricVisitor visitor) {
    visitor.gauge("tidemark_network_frame_memory_bytes", List.of(), memory.usedBytes());
    visitor.gauge("tidemark_network_unsent_answer_bytes", List.of(), unsent.bytes());
  }

  /** Releases the read buffer, once all listeners are closed. Callable on any thread. */
  public void close() {
    shard.executeCleanup(scratch::release);
  }

  NettyShard shard() {
    return shard;
  }

  NetworkConfig config() {
    return config;
  }

  ClientErrorLogLimiter errorLogLimiter() {
    return errorLogLimiter;
  }

  public ConnectionLimits connections() {
    return connections;
  }

  FrameMemory memory() {
    return memory;
  }

  PendingResponses unsent() {
    return unsent;
  }

  ByteBuf scratch() {
    return scratch;
  }
}
