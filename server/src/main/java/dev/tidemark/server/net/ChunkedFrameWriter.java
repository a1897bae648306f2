package dev.tidemark.server.net;

import dev.tidemark.env.OutboundFrame;
import io.netty.buffer.ByteBuf;
import io.netty.buffer.Unpooled;
import io.netty.channel.Channel;
import io.netty.channel.ChannelPromise;
import java.io.IOException;
import java.util.ArrayDeque;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * The {@link FrameWriter} for TLS, which cannot use sendfile. The next chunk is read from its file
 * only after the socket has accepted the previous one, so a slow peer ties up only one chunk of
 * memory, however much it fetched.
 */
final class ChunkedFrameWriter implements FrameWriter {
  /** Four TLS records. */
  static final int CHUNK_BYTES = 64 << 10;

  /** Yields to other connections after this many chunks. */
  private static final int MAX_CHUNKS_PER_TURN = 16;

  private final Channel channel;
  private final Consumer<Throwable> onFailure;
  private final ArrayDeque<OutboundFrame.Part> parts = new ArrayDeque<>();
  private int firstPartOffset;
  private long queuedBytes;
  private long queuedBytesInMemory;
  private int inFlightBytes;
  private boolean flushing;
  private boolean yielded;
  private @Nullable ChannelPromise progress;

  /** {@code onFailure} must close the channel, because part of a frame may have been sent. */
  ChunkedFrameWriter(Channel channel, Consumer<Throwable> onFailure) {
    this.channel = channel;
    this.onFailure = onFailure;
  }

  @Override
  public void write(OutboundFrame frame) {
    for (OutboundFrame.Part part : frame.parts()) {
      parts.add(part);
      queuedBytesInMemory += part instanceof OutboundFrame.Bytes ? part.length() : 0;
    }
    queuedBytes += frame.length();
  }

  @Override
  public void flush() {
    if (flushing || yielded) {
      return;
    }
    flushing = true;
    try {
      for (int chunks = 0; !parts.isEmpty() && inFlightBytes == 0 && channel.isOpen(); chunks++) {
        if (chunks == MAX_CHUNKS_PER_TURN) {
          yielded = true;
          channel.eventLoop().execute(this::resume);
          return;
        }
        ByteBuf chunk = nextChunk();
        inFlightBytes = chunk.readableBytes();
        var _ = channel.writeAndFlush(chunk).addListener(sent -> onSent(sent.cause()));
      }
    } catch (IOException | OutOfMemoryError e) {
      close();
      onFailure.accept(e);
    } finally {
      flushing = false;
    }
  }

  private ByteBuf nextChunk() throws IOException {
    int length = (int) Math.min(CHUNK_BYTES, queuedBytes);
    ByteBuf chunk = Unpooled.EMPTY_BUFFER;
    try {
      chunk = channel.alloc().buffer(length, length);
      do {
        OutboundFrame.Part part = parts.element();
        int count = Math.min(chunk.writableBytes(), part.length() - firstPartOffset);
        PlainFrameWriter.copy(part, firstPartOffset, count, chunk);
        firstPartOffset += count;
        queuedBytes -= count;
        if (firstPartOffset == part.length()) {
          releaseFirstPart();
        }
      } while (!parts.isEmpty() && (chunk.isWritable() || queuedBytes == 0));
      return chunk;
    } catch (IOException | RuntimeException e) {
      chunk.release();
      throw e;
    }
  }

  private void releaseFirstPart() {
    firstPartOffset = 0;
    OutboundFrame.Part part = parts.remove();
    if (part instanceof OutboundFrame.Slice slice) {
      slice.slice().release();
    } else {
      queuedBytesInMemory -= part.length();
    }
  }

  private void onSent(@Nullable Throwable failure) {
    if (failure != null) {
      channel.pipeline().fireExceptionCaught(failure); // the chunk stays in flight
      // After closeAfterSending, the connection ignores the exception and would never close.
      var _ = channel.close();
      return;
    }
    inFlightBytes = 0;
    if (!flushing) {
      resume();
    }
  }

  private void resume() {
    yielded = false;
    flush();
    ChannelPromise waiting = progress;
    progress = null;
    if (waiting != null) {
      waiting.trySuccess();
    }
  }

  @Override
  public boolean isEmpty() {
    return unsentBytes() == 0;
  }

  @Override
  public long unsentBytes() {
    return queuedBytes + inFlightBytes;
  }

  @Override
  public long unsentBytesInMemory() {
    return queuedBytesInMemory + inFlightBytes;
  }

  @Override
  public void awaitProgress(ChannelPromise promise) {
    progress = promise;
  }

  @Override
  public void close() {
    while (!parts.isEmpty()) {
      releaseFirstPart();
    }
    queuedBytes = 0;
  }
}
