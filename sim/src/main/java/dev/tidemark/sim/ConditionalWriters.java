package dev.tidemark.sim;

import static java.nio.charset.StandardCharsets.UTF_8;
import static java.util.Objects.requireNonNull;

import dev.tidemark.metadata.SchemasTopic;
import dev.tidemark.protocol.field.ExpectedEnd;
import dev.tidemark.virtual.SeededRandomness;
import java.io.IOException;
import java.util.ArrayList;
import java.util.Collections;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.function.Consumer;
import org.apache.kafka.common.compress.Compression;
import org.apache.kafka.common.message.ProduceRequestData;
import org.apache.kafka.common.message.ProduceResponseData;
import org.apache.kafka.common.protocol.ApiKeys;
import org.apache.kafka.common.protocol.Errors;
import org.apache.kafka.common.record.internal.MemoryRecords;
import org.apache.kafka.common.record.internal.RecordBatch;
import org.apache.kafka.common.record.internal.SimpleRecord;
import org.apache.kafka.common.utils.Utils;
import org.apache.kafka.image.TopicImage;
import org.jspecify.annotations.Nullable;

/**
 * Writers race with conditional appends while nodes lose power, as the schema registries of several
 * brokers do. Each record names the offset and the epoch that its writer saw, and must be at that
 * offset, in that epoch, or nowhere.
 */
final class ConditionalWriters {
  private static final String TOPIC = SchemasTopic.NAME;
  private static final int NODES = 3;
  private static final int MAX_ROUNDS = 30;
  private static final int MAX_WRITERS = 4;
  private static final int PERCENT_POWER_LOSSES = 15;
  private static final int PERCENT_STALE = 25;
  private static final int TIMEOUT_MS = 2_000;

  private final SimulatedCluster cluster;
  private final SeededRandomness randomness;
  private final List<ExpectedEnd> seen = new ArrayList<>();
  private final List<String> acknowledged = new ArrayList<>();
  private int written;

  ConditionalWriters(long seed, @Nullable Consumer<String> lines) {
    this.cluster = new SimulatedCluster(seed, lines);
    this.randomness = cluster.randomness("conditional writers");
  }

  /** Returns the nodes' failures, or throws at the first broken promise. */
  List<String> run() throws IOException {
    start();
    for (int left = 1 + randomness.nextInt(MAX_ROUNDS); left > 0; left--) {
      race(randomness.chance(PERCENT_POWER_LOSSES));
    }
    cluster.scheduler.runForMs(TIMEOUT_MS);
    int before = acknowledged.size();
    race(false);
    StoryChecks.requireEqual(
        "the writers that win an undisturbed race", acknowledged.size() - before, 1);
    var plain = currentEnd().request(topic().id(), batch("plain"), TIMEOUT_MS);
    plain.unknownTaggedFields().clear();
    StoryChecks.requireEqual("an ordinary write", await(send(plain)), Errors.POLICY_VIOLATION);
    cluster.scheduler.runForMs(TIMEOUT_MS);
    for (ClusterNode node : cluster.all()) {
      check(node);
    }
    return cluster.failures();
  }

  private void start() throws IOException {
    cluster.formatted(
        Collections.nCopies(NODES, "broker,controller"),
        Map.of("tidemark.schemas.listener", "localhost:0"));
    cluster.all().forEach(node -> node.drawShards(() -> 1 + randomness.nextInt(2)));
    cluster.startAll();
    Map<String, String> configs = new TreeMap<>();
    configs.put(SchemasTopic.MANAGED, "true");
    configs.put("min.insync.replicas", "2");
    configs.put("flush.messages", "1");
    configs.put("retention.ms", "-1");
    configs.put(
        "internal.segment.bytes",
        String.valueOf(200 + randomness.nextInt(2_000))); // appends wait for rolls
    cluster.requireTopic(TOPIC, 1, NODES, configs);
    cluster.scheduler.runForMs(TIMEOUT_MS);
  }

  private void race(boolean cutsPower) {
    seen.add(currentEnd());
    Map<String, SimulatedCluster.Sent> sent = new LinkedHashMap<>();
    for (int left = 1 + randomness.nextInt(MAX_WRITERS); left > 0; left--) {
      boolean isStale = !sent.isEmpty() && randomness.chance(PERCENT_STALE);
      ExpectedEnd end = seen.get(isStale ? randomness.nextInt(seen.size()) : seen.size() - 1);
      String value = nameOf(end) + written++;
      sent.put(value, send(end.request(topic().id(), batch(value), TIMEOUT_MS)));
    }
    if (cutsPower) {
      cluster.scheduler.runForMs(randomness.nextInt(5));
      new PowerCuts(cluster, TOPIC)
          .cutAndRejoin(randomness.chance(50) ? leaderId() : 1 + randomness.nextInt(NODES));
    }
    sent.forEach((value, request) -> {
      if (cutsPower ? errorOf(request) == Errors.NONE : await(request) == Errors.NONE) {
        acknowledged.add(value);
      }
    });
  }

  private static String nameOf(ExpectedEnd end) {
    return "offset " + end.endOffset() + " in epoch " + end.leaderEpoch() + ", write ";
  }

  private static MemoryRecords batch(String value) {
    return MemoryRecords.withRecords(Compression.NONE, new SimpleRecord(1, value.getBytes(UTF_8)));
  }

  private SimulatedCluster.Sent send(ProduceRequestData request) {
    return cluster.send(
        leaderId(), ClusterNode.PORT, ApiKeys.PRODUCE, ExpectedEnd.VERSION, request);
  }

  private Errors await(SimulatedCluster.Sent sent) {
    cluster.await("a Produce response", () -> !sent.isPending());
    return errorOf(sent);
  }

  private static Errors errorOf(SimulatedCluster.Sent sent) {
    return sent.response() instanceof ProduceResponseData response
        ? Errors.forCode(
            response.responses().iterator().next().partitionResponses().get(0).errorCode())
        : Errors.NETWORK_EXCEPTION;
  }

  private TopicImage topic() {
    return requireNonNull(cluster.node(1).insight()).committed().topics().getTopic(TOPIC);
  }

  private int leaderId() {
    return requireNonNull(topic().partitions().get(0)).leader;
  }

  private ExpectedEnd currentEnd() {
    var leader =
        requireNonNull(requireNonNull(cluster.node(leaderId()).insight()).replica(TOPIC, 0));
    return new ExpectedEnd(leader.leaderEpoch(), leader.log().logEndOffset());
  }

  private void check(ClusterNode node) throws IOException {
    List<String> stored = new ArrayList<>();
    for (RecordBatch batch : StoryChecks.batchesIn(node.directoryOf(TOPIC + "-0"))) {
      String value = Utils.utf8(batch.iterator().next().value());
      String place = nameOf(new ExpectedEnd(batch.partitionLeaderEpoch(), batch.baseOffset()));
      StoryChecks.require(
          "'%s' not to be at '%s' on %s".formatted(value, place, node.host()),
          value.startsWith(place));
      stored.add(value);
    }
    StoryChecks.require(
        "all acknowledged writes on " + node.host(), stored.containsAll(acknowledged));
  }
}
