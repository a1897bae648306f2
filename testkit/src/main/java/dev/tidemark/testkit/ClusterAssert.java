package dev.tidemark.testkit;

import java.util.ArrayList;
import java.util.Collection;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;

/** Assertions about the records in a cluster. */
public final class ClusterAssert {
  private final TidemarkCluster cluster;

  ClusterAssert(TidemarkCluster cluster) {
    this.cluster = cluster;
  }

  /**
   * Asserts that a {@code read_committed} consumer reads each of these values from the topic
   * exactly once. Other records are ignored. Pass the values of all acknowledged records to check
   * that none was lost or duplicated. An empty collection asserts that the topic has no records.
   */
  public ClusterAssert hasEachOnce(String topic, Collection<String> values) {

    Map<String, List<String>> locations = new LinkedHashMap<>();
    values.forEach(value -> locations.put(value, new ArrayList<>()));
    for (int partition = 0; partition < cluster.partitionCount(topic); partition++) {
      for (StoredRecord record : cluster.committedRecords(topic, partition)) {
        if (values.isEmpty()) {
          throw new AssertionError(topic + ": no values were given, but the topic has records");
        }
        List<String> found = locations.get(record.value());
        if (found != null) {
          found.add("%s-%d at offset %d".formatted(topic, partition, record.offset()));
        }
      }
    }
    List<String> missing = new ArrayList<>();
    locations.forEach(
        (value, found) -> {
          if (found.isEmpty()) {
            missing.add(value);
          }
        });
    locations.values().removeIf(found -> found.size() < 2);
    if (!missing.isEmpty() || !locations.isEmpty()) {
      throw new AssertionError(
          "%s: expected each of %d values once; missing are %s, repeated are %s"
              .formatted(topic, values.size(), missing, locations));
    }
    return this;
  }
}
