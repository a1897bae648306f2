package dev.tidemark.env;

import java.nio.ByteBuffer;

/** A received frame, whose owner must free its memory with {@link #release()}. */
public interface InboundFrame {
  /** The bytes from position to limit, big-endian, writable; invalid after {@link #release()}. */
  ByteBuffer buffer();

  /** Frees the memory. Must be called exactly once. */
  void release();
}
