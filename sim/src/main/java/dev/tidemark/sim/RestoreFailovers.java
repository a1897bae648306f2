package dev.tidemark.sim;

import static dev.tidemark.sim.StoryChecks.requireEqual;
import static java.nio.charset.StandardCharsets.UTF_8;

import dev.tidemark.protocol.batch.BatchFilter;
import dev.tidemark.protocol.field.RestoreField;
import dev.tidemark.virtual.SeededRandomness;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.function.Consumer;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.compress.Compression;
import org.apache.kafka.common.message.ProduceResponseData;
import org.apache.kafka.common.protocol.ApiKeys;
import org.apache.kafka.common.protocol.Errors;
import org.apache.kafka.common.record.internal.MemoryRecords;
import org.apache.kafka.common.record.internal.SimpleRecord;
import org.jspecify.annotations.Nullable;

/**
 * Restores a partition while nodes lose power and requests are repeated. Every replica must get
 * each record once, although all have expired.
 */
final class RestoreFailovers {
  private static final TopicPartition PARTITION = new TopicPartition("restored", 0);
  private static final String RESTORE_ID = "one";
  private static final int NODES = 3;
  private static final int MAX_BATCHES = 40;
  private static final int MAX_ATTEMPTS = 50;
  private static final int MAX_GAP_BITS = 30;
  private static final int PERCENT_GAPS = 20;
  private static final int PERCENT_POWER_LOSSES = 15;
  private static final int PERCENT_REPEATED = 25;
  private static final int TIMEOUT_MS = 2_000;

  private final SimulatedCluster cluster;
  private final SeededRandomness randomness;

  RestoreFailovers(long seed, @Nullable Consumer<String> lines) {
    this.cluster = new SimulatedCluster(seed, lines);
    this.randomness = cluster.randomness("restore failovers");
  }

  /** One old record, with a leader epoch of another cluster. */
  static ByteBuffer batch(long offset) {
    return MemoryRecords.withRecords(
            offset, Compression.NONE, 77, new SimpleRecord(1, ("v" + offset).getBytes(UTF_8)))
        .buffer();
  }

  /** Returns the nodes' failures, or throws at the first broken promise. */
  List<String> run() throws IOException {
    start();
    List<String> values = new ArrayList<>();
    long offset = 0;
    for (int left = 1 + randomness.nextInt(MAX_BATCHES); left > 0; left--) {
      if (randomness.chance(PERCENT_GAPS)) {
        long endOffset = offset + (1L << randomness.nextInt(MAX_GAP_BITS + 1));
        restore(BatchFilter.emptyBatch(offset, endOffset - 1, 0), endOffset);
        offset = endOffset;
      }
      restore(batch(offset), offset + 1);
      values.add("v" + offset);
      offset++;
    }
    cluster.scheduler.runForMs(TIMEOUT_MS);
    for (ClusterNode node : cluster.all()) {
      requireEqual(
          "the replica on " + node.host(),
          StoryChecks.valuesIn(node.directoryOf(PARTITION.toString())),
          values);
    }
    return cluster.failures();
  }

  private void start() throws IOException {
    cluster.formatted(
        Collections.nCopies(NODES, "broker,controller"),
        Map.of("log.retention.check.interval.ms", "1000", "log.initial.task.delay.ms", "0"));
    cluster.all().forEach(node -> node.drawShards(() -> 1 + randomness.nextInt(2)));
    cluster.startAll();
    Map<String, String> configs = new TreeMap<>();
    configs.put(RestoreField.CONFIG, RESTORE_ID);
    configs.put("min.insync.replicas", "2");
    configs.put("retention.ms", "1");
    configs.put("internal.segment.bytes", String.valueOf(200 + randomness.nextInt(2_000)));
    if (randomness.chance(25)) {
      configs.put("flush.messages", "" + Long.MAX_VALUE);
    }
    cluster.requireTopic(PARTITION.topic(), 1, NODES, configs);
    cluster.scheduler.runForMs(TIMEOUT_MS);
  }

  private void restore(ByteBuffer batch, long endOffset) {
    PowerCuts cuts = new PowerCuts(cluster, PARTITION.topic());
    for (int attempt = 0; attempt < MAX_ATTEMPTS; attempt++) {
      int leader = cuts.stateAt(1).leader;
      var request = RestoreField.request(RESTORE_ID, PARTITION, batch, TIMEOUT_MS);
      var sent =
          cluster.send(leader, ClusterNode.PORT, ApiKeys.PRODUCE, RestoreField.VERSION, request);
      if (randomness.chance(PERCENT_POWER_LOSSES)) {
        cluster.scheduler.runForMs(randomness.nextInt(5));
        cuts.cutAndRejoin(randomness.chance(50) ? leader : 1 + randomness.nextInt(NODES));
      } else {
        cluster.await("a Produce response", () -> !sent.isPending());
      }
      if (sent.response() instanceof ProduceResponseData response) {
        var result = response.responses().iterator().next().partitionResponses().get(0);
        if (result.errorCode() != Errors.NONE.code()) {
          cluster.scheduler.runForMs(TIMEOUT_MS);
        } else if (!randomness.chance(PERCENT_REPEATED)) {
          requireEqual("the log end offset", result.baseOffset(), endOffset);
          return;
        }
      }
    }
    throw new AssertionError("the restore does not reach offset " + endOffset);
  }
}
