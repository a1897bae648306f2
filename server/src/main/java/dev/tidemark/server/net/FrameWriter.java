package dev.tidemark.server.net;

import dev.tidemark.env.OutboundFrame;
import io.netty.channel.ChannelPromise;
import java.io.IOException;

/** Moves one connection's frames to its socket, in order. Used on the shard only. */
interface FrameWriter {
  /** Queues a frame and takes ownership of its slices, even if it throws. */
  void write(OutboundFrame frame) throws IOException;

  /** Sends as much as the socket accepts; the rest is sent as the socket drains. */
  void flush();

  boolean isEmpty();

  /** The bytes that the socket has not accepted yet. */
  long unsentBytes();

  /** The unsent bytes, excluding file slices. */
  long unsentBytesInMemory();

  /**
   * Completes {@code promise} once some bytes have been sent, at the latest when everything queued
   * so far has been sent.
   */
  void awaitProgress(ChannelPromise promise);

  /** Releases the queued frames, after the channel was closed. */
  void close();
}
