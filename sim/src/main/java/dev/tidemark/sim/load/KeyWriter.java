package dev.tidemark.sim.load;

import static java.nio.charset.StandardCharsets.UTF_8;

import dev.tidemark.sim.SimulatedCluster;
import dev.tidemark.sim.check.KeyHistory;
import java.util.ArrayList;
import java.util.List;
import java.util.function.Consumer;
import org.apache.kafka.common.compress.Compression;
import org.apache.kafka.common.protocol.ApiKeys;
import org.apache.kafka.common.record.internal.MemoryRecords;
import org.apache.kafka.common.record.internal.SimpleRecord;
import org.jspecify.annotations.Nullable;

/** Sets keys of a compacted topic and deletes most of them later, one request at a time. */
public final class KeyWriter {
  private static final int MAX_PAUSE_MS = 150;
  private static final int PERCENT_DELETES = 45;

  private final ClusterClient client;
  private final KeyHistory history;

  /** Keys whose value was sent once, so that no late copy of it can follow a tombstone. */
  private final List<String> deletable = new ArrayList<>();

  private int nextKey;
  private boolean isStopped;

  public KeyWriter(SimulatedCluster cluster, KeyHistory history) {
    this.client = new ClusterClient(cluster, "keys", KeyHistory.TOPIC);
    this.history = history;
    client.execute(this::next);
  }

  public void stop() {
    isStopped = true;
  }

  private void next() {
    if (!deletable.isEmpty() && client.randomness().chance(PERCENT_DELETES)) {
      String key = deletable.remove(client.randomness().nextInt(deletable.size()));
      history.onDeleting(key);
      send(key, null, isFirstAttempt -> history.onDeleted(key), true);
    } else {
      String key = "k" + nextKey++;
      send(
          key,
          key,
          isFirstAttempt -> {
            history.onSet(key);
            if (isFirstAttempt) {
              deletable.add(key);
            }
          },
          true);
    }
  }

  private void send(
      String key,
      @Nullable String value,
      Consumer<Boolean> onAcknowledged,
      boolean isFirstAttempt) {
    if (isStopped) {
      return;
    }
    Integer leader = client.leaderOf(0);
    if (leader == null) {
      client.refresh();
      client.after(ClusterClient.RETRY_MS, () -> send(key, value, onAcknowledged, isFirstAttempt));
      return;
    }
    SimpleRecord record =
        new SimpleRecord(
            client.wallMs(), key.getBytes(UTF_8), value == null ? null : value.getBytes(UTF_8));
    var request =
        Requests.produce(
            client.topic(),
            0,
            Requests.ACKS_ALL,
            MemoryRecords.withRecords(Compression.NONE, record));
    client.call(
        leader,
        ApiKeys.PRODUCE,
        Requests.PRODUCE_VERSION,
        request,
        response -> {
          if (Requests.producedAt(response) >= 0) {
            onAcknowledged.accept(isFirstAttempt);
            client.after(client.randomness().nextInt(MAX_PAUSE_MS), this::next);
          } else {
            client.refresh();
            client.after(ClusterClient.RETRY_MS, () -> send(key, value, onAcknowledged, false));
          }
        });
  }
}
