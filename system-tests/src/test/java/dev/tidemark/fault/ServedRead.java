package dev.tidemark.fault;

import dev.tidemark.fault.Writer.Acknowledged;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.NavigableMap;
import java.util.TreeMap;
import java.util.concurrent.TimeUnit;
import java.util.stream.Collectors;

/**
 * A successful read. A record is committed before it is acknowledged and a request arrives after it
 * is sent, so this process's clock is enough to prove a read stale.
 *
 * @param tokenOffset the offset of the token that the read presented, or -1
 * @param stalenessMs the staleness that the response states, or -1
 * @param keys the keys of the returned records, by offset
 */
record ServedRead(
    int nodeId,
    int partition,
    Level level,
    long sentNs,
    long tokenOffset,
    long highWatermark,
    long stalenessMs,
    Map<Long, String> keys) {
  private static final int MAX_VIOLATIONS = 10;

  enum Level {
    EVENTUAL("eventual", -1),
    BOUNDED("bounded&max-staleness-ms=200", 200),
    SESSION("session", -1),
    BY_LEASE("linearizable", 0),
    BY_ROUND("linearizable&confirm=round", 0);

    final String query;
    final long boundMs;

    Level(String query, long boundMs) {
      this.query = "consistency=" + query;
      this.boundMs = boundMs;
    }
  }

  static Map<Level, Long> countByLevel(List<ServedRead> reads) {
    return reads.stream()
        .collect(Collectors.groupingBy(ServedRead::level, TreeMap::new, Collectors.counting()));
  }

  /** Describes the first reads that miss their token, their bound or their stated staleness. */
  static List<String> violations(List<ServedRead> reads, List<Acknowledged> acknowledged) {
    Map<Integer, NavigableMap<Long, Long>> offsetsByTime = new HashMap<>();
    for (Acknowledged one :
        acknowledged.stream().sorted(Comparator.comparingLong(Acknowledged::atNs)).toList()) {
      var offsets = offsetsByTime.computeIfAbsent(one.partition(), key -> new TreeMap<>());
      if (offsets.isEmpty() || one.offset() > offsets.lastEntry().getValue()) {
        offsets.put(one.atNs(), one.offset());
      }
    }
    List<String> violations = new ArrayList<>();
    for (ServedRead read : reads) {
      long required =
          read.requiredOffset(offsetsByTime.getOrDefault(read.partition(), new TreeMap<>()));
      if (read.highWatermark() <= required && violations.size() < MAX_VIOLATIONS) {
        violations.add(read + " lacks offset " + required);
      }
    }
    return violations;
  }

  private long requiredOffset(NavigableMap<Long, Long> offsetsByTime) {
    long required = tokenOffset;
    for (long ageMs : List.of(level.boundMs, stalenessMs)) {
      var newest = offsetsByTime.lowerEntry(sentNs - TimeUnit.MILLISECONDS.toNanos(ageMs));
      if (ageMs >= 0 && newest != null) {
        required = Math.max(required, newest.getValue());
      }
    }
    return required;
  }
}
