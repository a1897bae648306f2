package dev.tidemark.replica.losttail;

import dev.tidemark.log.common.CorruptLogException;
import dev.tidemark.log.common.RemovedTail;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.List;

/**
 * The format of the file that lists a partition's lost tails. Like a checkpoint file, it has a
 * version, a count and one line per entry. A line holds the leader epoch, time, first and last
 * offset, first and last epoch, records, records once below the high watermark, bytes, kept bytes
 * and file name.
 */
final class LostTailList {
  private static final String VERSION = "0";
  private static final int FIELD_COUNT = 11;

  private LostTailList() {}

  static byte[] toFile(List<LostTail> tails) {
    StringBuilder text = new StringBuilder();
    text.append(VERSION).append('\n').append(tails.size()).append('\n');
    for (LostTail tail : tails) {
      RemovedTail removed = tail.removed();
      long[] numbers = {
        tail.leaderEpoch(),
        tail.atMs(),
        removed.firstOffset(),
        removed.lastOffset(),
        removed.firstEpoch(),
        removed.lastEpoch(),
        removed.records(),
        removed.recordsBelowHighWatermark(),
        removed.bytes(),
        removed.keptBytes()
      };
      for (long number : numbers) {
        text.append(number).append(' ');
      }
      text.append(tail.file()).append('\n');
    }
    return text.toString().getBytes(StandardCharsets.UTF_8);
  }

  static List<LostTail> parse(byte[] file, String path) throws CorruptLogException {
    String[] lines = new String(file, StandardCharsets.UTF_8).split("\n", -1);
    List<LostTail> tails = new ArrayList<>();
    try {
      if (!lines[0].equals(VERSION)) {
        throw new NumberFormatException("unsupported version " + lines[0]);
      }
      int count = Integer.parseInt(lines[1]);
      for (int i = 2; i < 2 + count; i++) {
        tails.add(parseLine(lines[i].split(" ", FIELD_COUNT)));
      }
    } catch (IndexOutOfBoundsException | NumberFormatException e) {
      throw new CorruptLogException(path + " is damaged: " + e.getMessage());
    }
    return tails;
  }

  private static LostTail parseLine(String[] fields) {
    RemovedTail removed =
        new RemovedTail(
            Long.parseLong(fields[2]),
            Long.parseLong(fields[3]),
            Integer.parseInt(fields[4]),
            Integer.parseInt(fields[5]),
            Long.parseLong(fields[6]),
            Long.parseLong(fields[7]),
            Long.parseLong(fields[8]),
            Long.parseLong(fields[9]));
    return new LostTail(
        Integer.parseInt(fields[0]), Long.parseLong(fields[1]), removed, fields[FIELD_COUNT - 1]);
  }
}
