package dev.tidemark.server;

import dev.tidemark.metrics.MetricVisitor;
import dev.tidemark.network.ClientErrorLogLimiter;
import io.netty.buffer.ByteBuf;
import java.util.ArrayList;
import java.util.List;

/** The resources that a shard's listeners share, and their common limits: memory for frames and unsent responses, the connection count, and the read buffer. */
public final class ShardNetwork {
  private final NettyShard shard;
  private final NetworkSettings settings;
  private final ClientErrorLogLimiter mistakes;
  private final ConnectionLimits connections;
  private final FrameMemory memory;
  private final UnsentAnswers unsent;
  private final ByteBuf scratch;

  public ShardNetwork(NettyShard shard, NetworkSettings settings) {
    this(
        shard,
        settings,
        new FrameMemory(settings.maxQueuedBytes(), shard, shard.frames()),
        new UnsentAnswers(DirectMemory.ofProcess().unsentBytes(1)));
  }

  ShardNetwork(
      NettyShard shard, NetworkSettings settings, FrameMemory memory, UnsentAnswers unsent) {
    this(shard, settings, memory, unsent, connectionLimits(settings));
  }

  private ShardNetwork(
      NettyShard shard,
      NetworkSettings settings,
      FrameMemory memory,
      UnsentAnswers unsent,
      ConnectionLimits connections) {
    this.shard = shard;
    this.settings = settings;
    this.mistakes = new ClientErrorLogLimiter(shard.clock(), shard.timers());
    this.connections = connections;
    this.memory = memory;
    this.unsent = unsent;
    this.scratch =
        memory.allocator().directBuffer(FrameReader.SCRATCH_BYTES, FrameReader.SCRATCH_BYTES);
  }

  /** One network for each shard. They divide the memory, and count connections together. */
  static List<ShardNetwork> across(List<NettyShard> shards, NetworkSettings settings) {
    ConnectionLimits connections = connectionLimits(settings);
    OversizePermit permit = new OversizePermit();
    long queuedBytes = Math.max(1, settings.maxQueuedBytes() / shards.size());
    long unsentBytes = DirectMemory.ofProcess().unsentBytes(shards.size());
    List<ShardNetwork> networks = new ArrayList<>();
    for (NettyShard shard : shards) {
      HeldFrames held = new HeldFrames(shard.clock(), shard.timers());
      FrameMemory memory = new FrameMemory(queuedBytes, shard, shard.frames(), held, permit);
      networks.add(
          new ShardNetwork(shard, settings, memory, new UnsentAnswers(unsentBytes), connections));
    }
    return networks;
  }

  private static ConnectionLimits connectionLimits(NetworkSettings settings) {
    return new ConnectionLimits(
        settings.maxConnections(),
        settings.maxConnectionsPerIp(),
        settings.maxConnectionsPerIpOverrides());
  }

  /** Reports the memory metrics. Called on the shard. */
  void visit(MetricVisitor visitor) {
    visitor.gauge("tidemark_network_frame_memory_bytes", List.of(), memory.usedBytes());
    visitor.gauge("tidemark_network_unsent_answer_bytes", List.of(), unsent.bytes());
  }

  /** Releases the read buffer, once all listeners are closed. Callable on any thread. */
  public void close() {
    shard.giveBack(scratch::release);
  }

  NettyShard shard() {
    return shard;
  }

  NetworkSettings settings() {
    return settings;
  }

  ClientErrorLogLimiter mistakes() {
    return mistakes;
  }

  ConnectionLimits connections() {
    return connections;
  }

  FrameMemory memory() {
    return memory;
  }

  UnsentAnswers unsent() {
    return unsent;
  }

  ByteBuf scratch() {
    return scratch;
  }
}
