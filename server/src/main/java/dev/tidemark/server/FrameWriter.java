package dev.tidemark.server;

import dev.tidemark.env.OutboundFrame;
import io.netty.channel.ChannelPromise;
import java.io.IOException;

/** Moves one connection's frames to its socket, in order. Used on the shard only. */
interface FrameWriter {
  /** Queues a frame and takes over its slices, also when it throws. */
  void write(OutboundFrame frame) throws IOException;

  /** Sends as much as the socket takes now; the rest follows by itself. */
  void flush();

  boolean isEmpty();

  /** What the socket has not taken yet. */
  long unsentBytes();

  /** The same without slices of files. */
  long unsentBytesInMemory();

  /** Completes {@code promise} at the latest when all that is queued now has left. */
  void awaitProgress(ChannelPromise promise);

  /** Releases what is queued, once the channel is closed. */
  void close();
}
