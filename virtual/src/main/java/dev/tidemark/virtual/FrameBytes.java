package dev.tidemark.virtual;

import dev.tidemark.env.OutboundFrame;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.ByteBuffer;
import java.util.List;

/** Copies a frame's content into one buffer. */
public final class FrameBytes {
  private FrameBytes() {}

  /** Copies all parts and releases the frame. Throws if a file slice cannot be read in full. */
  public static ByteBuffer take(OutboundFrame frame) {
    try {
      ByteBuffer all = ByteBuffer.allocate(frame.length());
      for (OutboundFrame.Part part : frame.parts()) {
        switch (part) {
          case OutboundFrame.Bytes bytes -> all.put(bytes.buffer().duplicate());
          case OutboundFrame.Slice slice -> copy(slice, all);
        }
      }
      return all.flip();
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    } finally {
      frame.release();
    }
  }

  /**
   * Copies the file slices into {@code frame} again, from their files' current content. Bytes that
   * a file no longer has are left unchanged.
   */
  static void readSlicesAgain(List<OutboundFrame.Part> parts, ByteBuffer frame) {
    int position = 0;
    for (OutboundFrame.Part part : parts) {
      if (part instanceof OutboundFrame.Slice sent
          && sent.slice() instanceof VirtualFile.Slice slice) {
        int _ = slice.readPages(frame.slice(position, slice.length()), 0);
      }
      position += part.length();
    }
  }

  private static void copy(OutboundFrame.Slice slice, ByteBuffer target) throws IOException {
    ByteBuffer part = target.slice(target.position(), slice.length());
    int read = slice.slice().read(part, 0);
    if (read < slice.length()) {
      throw new IOException("a file slice of " + slice.length() + " bytes ends after " + read);
    }
    target.position(target.position() + read);
  }
}
