package dev.tidemark.sim.load;

import dev.tidemark.sim.SimulatedCluster;
import dev.tidemark.sim.check.ClusterChecks;
import dev.tidemark.sim.check.Violations;
import java.nio.charset.StandardCharsets;
import java.util.List;
import java.util.Set;
import org.apache.kafka.common.compress.Compression;
import org.apache.kafka.common.message.ProduceRequestData;
import org.apache.kafka.common.message.ProduceResponseData;
import org.apache.kafka.common.protocol.ApiKeys;
import org.apache.kafka.common.protocol.ApiMessage;
import org.apache.kafka.common.protocol.Errors;
import org.apache.kafka.common.record.internal.MemoryRecords;
import org.apache.kafka.common.record.internal.SimpleRecord;
import org.jspecify.annotations.Nullable;

/**
 * An idempotent producer that keeps writing to one of two linked clusters, whatever the topic's
 * state. Both clusters' producers have the same id, as real ones may.
 */
final class SiteWriter {
  private static final long PRODUCER_ID = 0;
  private static final int VERSION = 9;
  private static final int MAX_PAUSE_MS = 300;

  /**
   * An acknowledged record.
   *
   * @param offset -1 if the response had none
   * @param term how many promotions had preceded the start of its producer
   */
  record Acknowledged(String value, long offset, int term, long atMs) {}

  private final ClusterClient client;
  private final List<Acknowledged> acknowledged;
  private final Violations violations;
  private int term;
  private short epoch;
  private int sequence;
  private int written;
  private boolean isStopped;

  SiteWriter(SimulatedCluster cluster, List<Acknowledged> acknowledged, Violations violations) {
    this.client = new ClusterClient(cluster, "swapped-writer", ClusterChecks.SWAPPED_TOPIC);
    this.acknowledged = acknowledged;
    this.violations = violations;
    client.execute(this::next);
  }

  /** The application starts again, since this cluster is about to be promoted. */
  void restart(int newTerm) {
    term = newTerm;
    epoch = 0;
    sequence = 0;
  }

  void stop() {
    isStopped = true;
  }

  private void next() {
    send(term + "/" + written++, term);
  }

  private void send(String value, int sentTerm) {
    Integer leader = client.leaderOf(0);
    if (isStopped) {
      return;
    }
    if (sentTerm != term) {
      next();
      return;
    }
    if (leader == null) {
      retry(value, sentTerm);
      return;
    }
    var record = new SimpleRecord(client.wallMs(), value.getBytes(StandardCharsets.UTF_8));
    var partition =
        new ProduceRequestData.PartitionProduceData()
            .setRecords(
                MemoryRecords.withIdempotentRecords(
                    Compression.NONE, PRODUCER_ID, epoch, sequence, record));
    var request =
        new ProduceRequestData().setAcks((short) -1).setTimeoutMs((int) ClusterClient.TIMEOUT_MS);
    request
        .topicData()
        .add(
            new ProduceRequestData.TopicProduceData()
                .setName(client.topic())
                .setPartitionData(List.of(partition)));
    client.call(
        leader,
        ApiKeys.PRODUCE,
        VERSION,
        request,
        response -> onResponse(value, sentTerm, response));
  }

  private void onResponse(String value, int sentTerm, @Nullable ApiMessage response) {
    if (!(response instanceof ProduceResponseData produced)) {
      retry(value, sentTerm);
      return;
    }
    var result = produced.responses().iterator().next().partitionResponses().get(0);
    Errors error = Errors.forCode(result.errorCode());
    if (error == Errors.NONE || error == Errors.DUPLICATE_SEQUENCE_NUMBER) {
      acknowledged.add(
          new Acknowledged(value, result.baseOffset(), sentTerm, client.responseSentAtMs()));
      sequence += sentTerm == term ? 1 : 0;
      client.after(1 + client.randomness().nextInt(MAX_PAUSE_MS), this::next);
      return;
    }
    if (error == Errors.OUT_OF_ORDER_SEQUENCE_NUMBER && sentTerm == term) {
      epoch++; // a request of the earlier application has arrived late
      sequence = 0;
    }
    Set<Errors> expected = Set.of(Errors.POLICY_VIOLATION, Errors.OUT_OF_ORDER_SEQUENCE_NUMBER);
    boolean unused = ResponseErrors.any(client, response, expected, violations);
    retry(value, sentTerm);
  }

  private void retry(String value, int sentTerm) {
    client.refresh();
    client.after(1 + client.randomness().nextInt(MAX_PAUSE_MS), () -> send(value, sentTerm));
  }
}
