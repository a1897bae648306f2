package dev.tidemark.sim.stage;

import dev.tidemark.env.Directory;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.util.List;

/**
 * The records that a truncation removed, as the broker lists them.
 *
 * @param belowHighWatermark how many of the records had once been below the high watermark
 * @param records the records that the broker has kept
 */
public record LostTail(
    long firstOffset,
    long lastOffset,
    int firstEpoch,
    int lastEpoch,
    long count,
    long belowHighWatermark,
    List<StoredRecord> records) {
  private static final int FIRST_OFFSET = 2;
  private static final int LAST_OFFSET = 3;
  private static final int FIRST_EPOCH = 4;
  private static final int LAST_EPOCH = 5;
  private static final int COUNT = 6;
  private static final int BELOW = 7;

  /** Parses a line of the partition's list of lost tails. */
  static LostTail parse(String line, Directory dir) throws IOException {
    String[] fields = line.split(" ", -1);
    String file = fields[fields.length - 1];
    return new LostTail(
        Long.parseLong(fields[FIRST_OFFSET]),
        Long.parseLong(fields[LAST_OFFSET]),
        Integer.parseInt(fields[FIRST_EPOCH]),
        Integer.parseInt(fields[LAST_EPOCH]),
        Long.parseLong(fields[COUNT]),
        Long.parseLong(fields[BELOW]),
        dir.exists(file) ? StoredRecord.of(ByteBuffer.wrap(dir.readAll(file))) : List.of());
  }
}
