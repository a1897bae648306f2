package dev.tidemark.fault;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import dev.tidemark.client.Consistency;
import dev.tidemark.client.KeyValueView;
import dev.tidemark.client.PositionException;
import dev.tidemark.client.TidemarkClient;
import dev.tidemark.process.NodeCluster;
import dev.tidemark.process.NodeUnderTest;
import dev.tidemark.process.TestSecurity;
import java.io.IOException;
import java.util.HashMap;
import java.util.HashSet;
import java.util.Map;
import java.util.Optional;
import java.util.Random;
import java.util.Set;
import org.apache.kafka.common.record.internal.Record;
import org.apache.kafka.common.record.internal.RecordBatch;
import org.jspecify.annotations.Nullable;

/**
 * Sets and deletes a few keys of a compacted topic whose tombstones expire within a fault. Every
 * linearizable lookup, and finally every replica, must have a key's last acknowledged value or that
 * of a later write whose outcome is unknown.
 */
final class CompactionLoad implements FeatureLoad {
  static final String TOPIC = "gauges";
  static final Map<String, String> TOPIC_CONFIGS =
      Map.of(
          "cleanup.policy", "compact",
          "internal.segment.bytes", "30000",
          "min.cleanable.dirty.ratio", "0.01",
          "delete.retention.ms", "4000");

  private static final int KEYS = 60;
  private static final int LOOKUPS_PER_VIEW = 100;
  private static final long PAUSE_MS = 10;

  /** Fills the segments; {@link String#strip} removes it. */
  private static final String PADDING = " ".repeat(4000);

  private final NodeCluster cluster;
  private final Random random;
  private final TidemarkClient client;
  private final ClientLoop loop = new ClientLoop("compaction", PAUSE_MS, this::writeAndLookUp);
  private final Map<String, Set<Optional<String>>> possibleValues = new HashMap<>();
  private @Nullable KeyValueView<String, String> view;
  private int writes;
  private int lookups;

  CompactionLoad(NodeCluster cluster, String rack, long seed) {
    this.cluster = cluster;
    this.random = new Random(seed);
    this.client = LibrarySession.connect(cluster.connection(TestSecurity.USER), rack);
    for (int key = 0; key < KEYS; key++) {
      possibleValues.put("key-" + key, new HashSet<>(Set.of(Optional.empty())));
    }
    loop.start();
  }

  private void writeAndLookUp() {
    if (view == null) {
      view = client.keyValue(TOPIC);
    }
    write("key-" + random.nextInt(KEYS));
    String key = "key-" + random.nextInt(KEYS);
    requirePossible("a lookup", key, view.get(key, Consistency.linearizable()).value());
    if (++lookups % LOOKUPS_PER_VIEW == 0) {
      view = null; // The next view loads the compacted log.
    }
  }

  private void write(String key) {
    Optional<String> value = Optional.of("value-" + ++writes).filter(any -> random.nextInt(3) > 0);
    Set<Optional<String>> possible = possibleValues.get(key);
    possible.add(value);
    try {
      var _ = value.isPresent() ? view.put(key, value.get() + PADDING) : view.delete(key);
    } catch (PositionException e) {
      // A tombstone may expire before the library reads it back after a failover.
      if (value.isPresent() || e.reason() != PositionException.Reason.POSITION_EXPIRED) {
        throw e;
      }
    }
    possible.retainAll(Set.of(value));
  }

  private void requirePossible(String source, String key, Optional<String> value) {
    assertThat(value.map(String::strip))
        .as("%s of %s after %d writes", source, key, writes)
        .isIn(possibleValues.get(key));
  }

  @Override
  public void finish() throws Exception {
    loop.stopWhen("a compaction", () -> cluster.logs().contains("Compacted " + TOPIC));
    client.close();
  }

  @Override
  public void abandon() {
    loop.abandon();
    client.close();
  }

  @Override
  public void check() throws Exception {
    for (NodeUnderTest node : cluster.nodes()) {
      Map<String, Optional<String>> stored = storedValues(node);
      for (String key : possibleValues.keySet()) {
        requirePossible(
            "node " + node.id() + "'s copy", key, stored.getOrDefault(key, Optional.empty()));
      }
    }
  }

  private static Map<String, Optional<String>> storedValues(NodeUnderTest node) throws IOException {
    Map<String, Optional<String>> values = new HashMap<>();
    for (int partition = 0; partition < FaultRun.PARTITIONS; partition++) {
      for (RecordBatch batch : ReplicaFiles.read(node, TOPIC, partition).batches()) {
        for (Record record : batch) {
          values.put(
              UTF_8.decode(record.key()).toString(),
              Optional.ofNullable(record.value()).map(value -> UTF_8.decode(value).toString()));
        }
      }
    }
    return values;
  }

  @Override
  public String toString() {
    return "%d writes and %d lookups of compacted keys".formatted(writes, lookups);
  }
}
