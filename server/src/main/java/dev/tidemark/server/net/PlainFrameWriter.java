package dev.tidemark.server.net;

import dev.tidemark.env.FileSlice;
import dev.tidemark.env.OutboundFrame;
import dev.tidemark.server.fs.ChannelSlice;
import io.netty.buffer.ByteBuf;
import io.netty.buffer.Unpooled;
import io.netty.channel.Channel;
import io.netty.channel.ChannelOutboundBuffer;
import io.netty.channel.ChannelPromise;
import java.io.IOException;
import java.nio.ByteBuffer;

/**
 * The {@link FrameWriter} for unencrypted connections, which sends large file slices with sendfile.
 */
@SuppressWarnings("FutureReturnValueIgnored") // see exceptionCaught
final class PlainFrameWriter implements FrameWriter {
  /**
   * A frame up to this size is copied into one buffer: one write instead of a sendfile per slice.
   */
  private static final int GATHER_UP_TO_BYTES = 16 << 10;

  /**
   * So is a larger frame of tiny parts, such as one record from each of many partitions. Queuing a
   * part on its own takes about this much memory too.
   */
  private static final int GATHER_BYTES_PER_PART = 256;

  private static final int MAX_GATHER_BYTES = 2 << 20;

  private final Channel channel;

  PlainFrameWriter(Channel channel) {
    this.channel = channel;
  }

  @Override
  public void write(OutboundFrame frame) throws IOException {
    long tinyPartsBytes =
        Math.min(MAX_GATHER_BYTES, (long) GATHER_BYTES_PER_PART * frame.parts().size());
    if (frame.length() <= Math.max(GATHER_UP_TO_BYTES, tinyPartsBytes)) {
      writeGathered(frame);
    } else {
      writeParts(frame);
    }
  }

  private void writeGathered(OutboundFrame frame) throws IOException {
    int length = frame.length();
    ByteBuf gathered = Unpooled.EMPTY_BUFFER;
    try {
      gathered = channel.alloc().directBuffer(length, length);
      for (OutboundFrame.Part part : frame.parts()) {
        copy(part, 0, part.length(), gathered);
      }
    } catch (IOException | OutOfMemoryError e) {
      gathered.release();
      throw e;
    } finally {
      frame.release();
    }
    channel.write(gathered, channel.voidPromise());
  }

  /** Appends {@code length} bytes of a part, from {@code offset} on, to {@code target}. */
  static void copy(OutboundFrame.Part part, int offset, int length, ByteBuf target)
      throws IOException {
    if (part instanceof OutboundFrame.Bytes bytes) {
      target.writeBytes(bytes.buffer().slice(bytes.buffer().position() + offset, length));
      return;
    }
    FileSlice slice = ((OutboundFrame.Slice) part).slice();
    ByteBuffer destination = target.internalNioBuffer(target.writerIndex(), length);
    int count = slice.read(destination, offset);
    if (count < length) {
      throw new IOException(
          "a slice of %d bytes ends after %d; the file was truncated concurrently"
              .formatted(slice.length(), offset + count));
    }
    requireNotTruncated(slice);
    target.writerIndex(target.writerIndex() + length);
  }

  /**
   * Fails if the file was truncated after the slice was made. The log's shard may since have
   * appended other records at the same position.
   */
  private static void requireNotTruncated(FileSlice slice) throws IOException {
    if (slice instanceof ChannelSlice ofFile && ofFile.wasTruncated()) {
      throw new IOException(ofFile.file().path() + " was truncated concurrently");
    }
  }

  private void writeParts(OutboundFrame frame) throws IOException {
    try {
      for (OutboundFrame.Part part : frame.parts()) {
        if (part instanceof OutboundFrame.Slice slice) {
          requireNotTruncated(slice.slice());
        }
      }
    } catch (IOException e) {
      frame.release();
      throw e;
    }
    for (OutboundFrame.Part part : frame.parts()) {
      if (part instanceof OutboundFrame.Bytes bytes) {
        channel.write(Unpooled.wrappedBuffer(bytes.buffer()), channel.voidPromise());
      } else if (part instanceof OutboundFrame.Slice slice) {
        channel.write(
            slice.slice() instanceof ChannelSlice ofFile
                ? SliceRegion.of(ofFile)
                : new CopiedSliceRegion(slice.slice()),
            channel.voidPromise());
      }
    }
  }

  @Override
  public void flush() {
    channel.flush();
  }

  @Override
  public boolean isEmpty() {
    ChannelOutboundBuffer unsent = channel.unsafe().outboundBuffer();
    return unsent == null || unsent.isEmpty();
  }

  @Override
  public long unsentBytes() {
    ChannelOutboundBuffer unsent = channel.unsafe().outboundBuffer();
    return unsent == null ? 0 : unsent.totalPendingWriteBytes();
  }

  @Override
  public long unsentBytesInMemory() {
    ChannelOutboundBuffer unsent = channel.unsafe().outboundBuffer();
    long[] bytes = new long[1];
    if (unsent == null) {
      return 0; // closed
    }
    try {
      unsent.forEachFlushedMessage(message -> {
        bytes[0] += message instanceof ByteBuf buffer ? buffer.readableBytes() : 0;
        return true;
      });
    } catch (Exception e) { // declared by Netty; this visitor throws nothing
      throw new IllegalStateException(e);
    }
    return bytes[0];
  }

  @Override
  public void awaitProgress(ChannelPromise promise) {
    channel.writeAndFlush(Unpooled.EMPTY_BUFFER, promise);
  }

  @Override
  public void close() {} // the channel releases its own queue
}
