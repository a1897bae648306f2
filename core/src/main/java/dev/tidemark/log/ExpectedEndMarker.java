package dev.tidemark.log;

import dev.tidemark.env.Directory;
import java.io.IOException;
import java.nio.charset.StandardCharsets;

/**
 * A marker file in a partition directory with the log end offset that the cluster may expect this
 * replica to have. After recovery, the log itself no longer shows that records were lost, so the
 * marker preserves that fact across crashes until the replica has left the ISR and ELR. It also
 * tells the next startup that the log had failed. All methods block.
 */
public final class ExpectedEndMarker {
  static final String FILE = FileNames.TIDEMARK_PREFIX + "expected-end";

  /** The expected log end offset when the number of missing records is unknown. */
  public static final long UNKNOWN = Long.MAX_VALUE;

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

  /**
   * Deletes the marker without a sync. If it reappears after a crash, the only cost is that the
   * replica leaves the ISR and ELR unnecessarily.
   */
  public static void delete(Directory partition) throws IOException {
    partition.delete(FILE);
  }
}
