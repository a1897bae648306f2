package dev.tidemark.protocol;

import dev.tidemark.env.FileSlice;
import dev.tidemark.env.JoinedSlices;
import dev.tidemark.env.OutboundFrame;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.List;
import org.apache.kafka.common.protocol.ByteBufferAccessor;
import org.apache.kafka.common.protocol.Writable;
import org.apache.kafka.common.record.internal.BaseRecords;
import org.apache.kafka.common.record.internal.MemoryRecords;
import org.apache.kafka.common.record.internal.UnalignedMemoryRecords;

/** Serializes a message into one buffer, which it splits wherever zero-copy data is inserted. */
final class FrameWriter implements Writable {
  private final ByteBuffer buffer;
  private final ByteBufferAccessor accessor;
  private final List<OutboundFrame.Part> parts = new ArrayList<>(3);
  private int partStart;

  FrameWriter(ByteBuffer buffer) {
    this.buffer = buffer;
    this.accessor = new ByteBufferAccessor(buffer);
  }

  /** Returns the parts in order. The writer cannot be used afterwards. */
  List<OutboundFrame.Part> finish() {
    if (buffer.hasRemaining()) {
      throw new IllegalStateException(
          "the computed size of a response is " + buffer.remaining() + " bytes too large");
    }
    endPart();
    return parts;
  }

  private void endPart() {
    int end = buffer.position();
    if (end > partStart) {
      parts.add(new OutboundFrame.Bytes(buffer.slice(partStart, end - partStart)));
      partStart = end;
    }
  }

  @Override
  public void writeRecords(BaseRecords records) {
    switch (records) {
      case FileRecords file -> {
        endPart();
        for (FileSlice piece : JoinedSlices.piecesOf(file.slice())) {
          parts.add(new OutboundFrame.Slice(piece));
        }
      }
      case MemoryRecords memory -> {
        endPart();
        parts.add(new OutboundFrame.Bytes(memory.buffer()));
      }
      case UnalignedMemoryRecords memory -> {
        endPart();
        parts.add(new OutboundFrame.Bytes(memory.buffer()));
      }
      default -> throw new IllegalArgumentException("cannot send records of " + records.getClass());
    }
  }

  @Override
  public void writeByte(byte value) {
    accessor.writeByte(value);
  }

  @Override
  public void writeShort(short value) {
    accessor.writeShort(value);
  }

  @Override
  public void writeInt(int value) {
    accessor.writeInt(value);
  }

  @Override
  public void writeLong(long value) {
    accessor.writeLong(value);
  }

  @Override
  public void writeDouble(double value) {
    accessor.writeDouble(value);
  }

  @Override
  public void writeByteArray(byte[] value) {
    accessor.writeByteArray(value);
  }

  @Override
  public void writeUnsignedVarint(int value) {
    accessor.writeUnsignedVarint(value);
  }

  @Override
  public void writeByteBuffer(ByteBuffer value) {
    if (value.hasRemaining()) { // Kafka treats it as zero-copy, so the buffer has no space for it
      endPart();
      parts.add(new OutboundFrame.Bytes(value.duplicate()));
    }
  }

  @Override
  public void writeVarint(int value) {
    accessor.writeVarint(value);
  }

  @Override
  public void writeVarlong(long value) {
    accessor.writeVarlong(value);
  }
}
