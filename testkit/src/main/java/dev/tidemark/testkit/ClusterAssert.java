package dev.tidemark.testkit;

import static java.nio.charset.StandardCharsets.UTF_8;

import dev.tidemark.testkit.spi.WithContent;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Collection;
import java.util.HexFormat;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/** Assertions about the records in a cluster. */
public final class ClusterAssert {
  private final TidemarkCluster cluster;

  ClusterAssert(TidemarkCluster cluster) {
    this.cluster = cluster;
  }

  /**
   * Asserts that a {@code read_committed} consumer reads each of these values from the topic
   * exactly once. Other records are ignored. Pass the values of all acknowledged records to check
   * that none was lost or duplicated. An empty collection asserts that the topic has no records. A
   * value that is not valid UTF-8 equals no text.
   */
  public ClusterAssert hasEachOnce(String topic, Collection<String> values) {
    return hasEachOnce(topic, values, ClusterAssert::textOrBytes);
  }

  private static Object textOrBytes(String topic, byte[] bytes) {
    String text = new String(bytes, UTF_8);
    return Arrays.equals(text.getBytes(UTF_8), bytes) ? text : bytes;
  }

  /** Stands for an array, whose {@code equals} ignores its content. */
  private record Bytes(String hex) {}

  private static @Nullable Object comparable(@Nullable Object value) {
    return value instanceof byte[] bytes ? new Bytes(HexFormat.of().formatHex(bytes)) : value;
  }

  /**
   * Like {@link #hasEachOnce(String, Collection)}, for values of any type that has {@code equals},
   * and for {@link Decoder#BYTES}.
   */
  public <T> ClusterAssert hasEachOnce(
      String topic, Collection<? extends T> values, Decoder<T> decoder) {
    Map<@Nullable Object, List<String>> locations = new LinkedHashMap<>();
    values.forEach(value -> locations.put(comparable(value), new ArrayList<>()));
    for (int partition = 0; partition < cluster.partitionCount(topic); partition++) {
      LeaderLog log = cluster.leaderLog(topic, partition);
      Map<Long, T> decoded = log.values(topic, decoder);
      for (WithContent<StoredRecord> one : log.readCommitted()) {
        if (values.isEmpty()) {
          throw new AssertionError(topic + ": no values were given, but the topic has records");
        }
        long offset = one.record().offset();
        List<String> found = locations.get(comparable(decoded.get(offset)));
        if (found != null) {
          found.add("%s-%d at offset %d".formatted(topic, partition, offset));
        }
      }
    }
    List<@Nullable Object> missing = new ArrayList<>();
    locations.forEach((value, found) -> {
      if (found.isEmpty()) {
        missing.add(value);
      }
    });
    locations.values().removeIf(found -> found.size() < 2);
    if (!missing.isEmpty() || !locations.isEmpty()) {
      throw new AssertionError(
          "%s: expected each of %d values once; missing are %s, repeated are %s"
                  .formatted(topic, values.size(), missing, locations)
              + (missing.toString().contains("\ufffd") ? "; binary values need a Decoder" : ""));
    }
    return this;
  }
}
