package dev.tidemark.log;

import dev.tidemark.env.Directory;
import java.io.IOException;
import java.nio.charset.StandardCharsets;

/**
 * A marker file in a partition's directory: the cluster may believe that the log reaches this
 * offset. Recovery removes the evidence of a loss, so the marker carries it over a crash until the
 * replica has left ISR and ELR. It also shows the next start that the log had failed. All methods
 * block.
 */
public final class ExpectedEndMarker {
  static final String FILE = FileNames.TIDEMARKS + "expected-end";

  /** Records are missing, and it is not known how many. */
  static final long UNKNOWN = Long.MAX_VALUE;

  private ExpectedEndMarker() {}

  /** The expected log end offset; 0 without a marker. */
  public static long read(Directory partition) throws IOException {
    if (!partition.exists(FILE)) {
      return 0;
    }
    try {
      return Long.parseLong(new String(partition.readAll(FILE), StandardCharsets.UTF_8).strip());
    } catch (NumberFormatException e) {
      return UNKNOWN;
    }
  }

  /** Raises the expected log end offset durably. */
  public static void raise(Directory partition, long endOffset) throws IOException {
    if (endOffset > read(partition)) {
      partition.writeAtomically(FILE, (endOffset + "\n").getBytes(StandardCharsets.UTF_8));
    }
  }

  /** Not synced: a marker that reappears costs one needless withdrawal. */
  public static void delete(Directory partition) throws IOException {
    partition.delete(FILE);
  }
}
