package dev.tidemark.env;

import java.io.IOException;
import java.nio.ByteBuffer;
import java.util.List;

/** Several slices that are read as one. A frame takes the pieces, so that none is copied. */
public final class JoinedSlices implements FileSlice {
  private final List<FileSlice> pieces;
  private final int length;

  private JoinedSlices(List<FileSlice> pieces) {
    this.pieces = pieces;
    this.length = pieces.stream().mapToInt(FileSlice::length).sum();
  }

  /** Takes ownership of the pieces, of which there must be at least one. */
  public static FileSlice of(List<FileSlice> pieces) {
    return pieces.size() == 1 ? pieces.getFirst() : new JoinedSlices(pieces);
  }

  /** Releasing each of these is the same as releasing {@code slice}. */
  public static List<FileSlice> piecesOf(FileSlice slice) {
    return slice instanceof JoinedSlices joined ? joined.pieces : List.of(slice);
  }

  @Override
  public int length() {
    return length;
  }

  @Override
  public int read(ByteBuffer target, int offset) throws IOException {
    int count = 0;
    int skipped = offset;
    for (FileSlice piece : pieces) {
      int wanted = Math.min(target.remaining(), piece.length() - skipped);
      int read = wanted > 0 ? Math.max(0, piece.read(target, skipped)) : 0;
      count += read;
      if (read < wanted) {
        break;
      }
      skipped = Math.max(0, skipped - piece.length());
    }
    return count;
  }

  @Override
  public void release() {
    pieces.forEach(FileSlice::release);
  }
}
