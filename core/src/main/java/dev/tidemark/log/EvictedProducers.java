package dev.tidemark.log;

import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/**
 * A file with the offset up to which a log has evicted producers, so that recovery does not restore
 * more producers than fit into the heap. Losing the file costs only memory.
 */
public final class EvictedProducers {
  public static final String FILE = FileNames.TIDEMARK_PREFIX + "evicted-producers";
  private static final Pattern CONTENT = Pattern.compile("(\\d{1,18}) (\\d{1,9})\n");

  private EvictedProducers() {}

  static void write(LogState state, long offset) throws IOException {
    String line = offset + " " + state.epochs.epochForOffset(offset) + "\n";
    state.unsynced.replace(FILE, line.getBytes(StandardCharsets.US_ASCII));
  }

  /**
   * Returns the stored offset, or -1 if it is missing or no longer valid. The leader epoch that is
   * stored with the offset reveals whether the record at that offset has since been truncated.
   */
  static long read(LogState state, long endOffset) throws IOException {
    if (!state.dir.exists(FILE)) {
      return -1;
    }
    Matcher line = CONTENT.matcher(new String(state.dir.readAll(FILE), StandardCharsets.US_ASCII));
    if (!line.matches()) {
      return -1;
    }
    long offset = Long.parseLong(line.group(1));
    return offset < endOffset
            && state.epochs.epochForOffset(offset) == Integer.parseInt(line.group(2))
        ? offset
        : -1;
  }
}
