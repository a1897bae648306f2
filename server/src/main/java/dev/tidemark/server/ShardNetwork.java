package dev.tidemark.server;

import dev.tidemark.metrics.MetricVisitor;
import dev.tidemark.network.ClientErrorLogLimiter;
import io.netty.buffer.ByteBuf;
import java.util.List;

/**
 * What all listeners of a shard share, so that its bounds hold for all of them together: memory for
 * frames and answers, the number of connections, and the buffer that is read into.
 */
public final class ShardNetwork {
  private final NettyShard shard;
  private final NetworkSettings settings;
  private final ClientErrorLogLimiter mistakes;
  private final ConnectionLimits connections;
  private final FrameMemory memory;
  private final UnsentAnswers unsent;
  private final ByteBuf scratch;

  /** The network of {@code shard}, with nothing in it yet. */
  public ShardNetwork(NettyShard shard, NetworkSettings settings) {
    this(
        shard,
        settings,
        new FrameMemory(settings.maxQueuedBytes(), shard, shard.frames()),
        new UnsentAnswers(DirectMemory.ofProcess().unsentBytes()));
  }

  ShardNetwork(
      NettyShard shard, NetworkSettings settings, FrameMemory memory, UnsentAnswers unsent) {
    this.shard = shard;
    this.settings = settings;
    this.mistakes = new ClientErrorLogLimiter(shard.clock(), shard.timers());
    this.connections =
        new ConnectionLimits(
            settings.maxConnections(),
            settings.maxConnectionsPerIp(),
            settings.maxConnectionsPerIpOverrides());
    this.memory = memory;
    this.unsent = unsent;
    this.scratch =
        memory.allocator().directBuffer(FrameReader.SCRATCH_BYTES, FrameReader.SCRATCH_BYTES);
  }

  /** Tells how much memory the clients take; on the shard. */
  void visit(MetricVisitor visitor) {
    visitor.gauge("tidemark_network_frame_memory_bytes", List.of(), memory.usedBytes());
    visitor.gauge("tidemark_network_unsent_answer_bytes", List.of(), unsent.bytes());
  }

  /** The end of use, once all listeners are closed; callable anywhere. */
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
