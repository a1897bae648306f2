package dev.tidemark.replica.losttail;

import java.util.Locale;

/**
 * A lost tail as brokers list it: records that one broker's log had and its successor's log lacks.
 * It is serialized as one line of text, in files and in responses.
 *
 * @param name unique within the partition on the listing broker
 * @param state how certain the entry is
 * @param ofBroker the broker whose log had the records
 * @param firstEpoch the leader epoch of the first record; the old leader's epoch unless exact
 * @param lastEpoch the leader epoch of the last record; the old leader's epoch unless exact
 * @param leaderEpoch the epoch of the leader that lacks the records
 * @param startOffset the first lost offset
 * @param endOffset exclusive; a lower bound unless exact, and {@code startOffset} if no loss is
 *     known
 * @param records the number of records; -1 unless exact
 * @param committedRecords how many of them were once below the high watermark; -1 unless exact
 * @param bytes the size of their batches; -1 unless exact
 * @param keptBytes how many bytes are kept, counted from the start
 * @param seenBeforeMs how long before the election the end offset was last seen; -1 if never
 * @param atMs the wall-clock time at which the loss was recorded
 */
public record LostTailEntry(
    String topic,
    int partition,
    String name,
    State state,
    int ofBroker,
    int firstEpoch,
    int lastEpoch,
    int leaderEpoch,
    long startOffset,
    long endOffset,
    long records,
    long committedRecords,
    long bytes,
    long keptBytes,
    long seenBeforeMs,
    long atMs) {
  private static final int FIELD_COUNT = 16;

  /** How certain an entry is. */
  public enum State {
    /** The old leader has not returned since another broker took over. */
    UNCONFIRMED,
    /**
     * The old leader has returned without its log, so the size of the loss cannot be determined.
     */
    GONE,
    /** The old leader has returned and truncated its log. */
    EXACT;

    @Override
    public String toString() {
      return name().toLowerCase(Locale.ROOT);
    }
  }

  /** Serializes the entry as one line, without a line terminator. */
  public String toLine() {
    return String.join(
        " ",
        topic,
        Integer.toString(partition),
        name,
        state.name(),
        Integer.toString(ofBroker),
        Integer.toString(firstEpoch),
        Integer.toString(lastEpoch),
        Integer.toString(leaderEpoch),
        Long.toString(startOffset),
        Long.toString(endOffset),
        Long.toString(records),
        Long.toString(committedRecords),
        Long.toString(bytes),
        Long.toString(keptBytes),
        Long.toString(seenBeforeMs),
        Long.toString(atMs));
  }

  /** Parses a line from {@link #toLine}, ignoring any fields that later versions append. */
  public static LostTailEntry parse(String line) {
    String[] fields = line.split(" ", -1);
    if (fields.length < FIELD_COUNT) {
      throw new IllegalArgumentException("not a lost tail entry: " + line);
    }
    return new LostTailEntry(
        fields[0],
        Integer.parseInt(fields[1]),
        fields[2],
        State.valueOf(fields[3]),
        Integer.parseInt(fields[4]),
        Integer.parseInt(fields[5]),
        Integer.parseInt(fields[6]),
        Integer.parseInt(fields[7]),
        Long.parseLong(fields[8]),
        Long.parseLong(fields[9]),
        Long.parseLong(fields[10]),
        Long.parseLong(fields[11]),
        Long.parseLong(fields[12]),
        Long.parseLong(fields[13]),
        Long.parseLong(fields[14]),
        Long.parseLong(fields[15]));
  }
}
