package dev.tidemark.log;

import dev.tidemark.env.Directory;
import java.io.IOException;
import java.nio.charset.StandardCharsets;

/**
 * A marker file in a partition directory with the log end offset that the cluster may expect of
 * this replica. Recovery removes the evidence of lost records, so the marker preserves it across
 * crashes until the replica has left the ISR and ELR. It also shows the next startup that the log
 * had failed. All methods block.
 */
public final class ExpectedEndMarker {
  static final String FILE = FileNames.TIDEMARK_PREFIX + "expected-end";

  /** An unknown number of records is missing. */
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

  /**
   * Not synced: a marker that reappears only costs an unnecessary withdrawal from the ISR and ELR.
   */
  public static void delete(Directory partition) throws IOException {
    partition.delete(FILE);
  }
}
