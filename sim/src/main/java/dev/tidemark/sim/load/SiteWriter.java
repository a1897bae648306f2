package dev.tidemark.sim.load;

import dev.tidemark.sim.SimulatedCluster;
import dev.tidemark.sim.check.ClusterChecks;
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
 * state. Each cluster counts producer ids from 0, so a promoted log has its new producer's id.
 */
final class SiteWriter {
  private static final long STANDBY_PRODUCER_ID = 1_000_000;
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

  private int term;
  private int sequence;
  private int written;

  /** Of the record in flight. A retry keeps it, since real clients resend the same batch. */
  private long timestampMs;

  private boolean isStopped;

  SiteWriter(SimulatedCluster cluster, List<Acknowledged> acknowledged) {
    this.client = new ClusterClient(cluster, "swapped-writer", ClusterChecks.SWAPPED_TOPIC);
    client.expect(Set.of(Errors.POLICY_VIOLATION, Errors.DUPLICATE_SEQUENCE_NUMBER));
    this.acknowledged = acknowledged;

    client.execute(this::next);
  }

  /** The application starts again, since this cluster is about to be promoted. */
  void restart(int newTerm) {
    term = newTerm;
    sequence = 0;
  }

  /** The clusters take the terms in turns. Neither assigns an id twice. */
  private long producerId() {
    return term < 0 ? STANDBY_PRODUCER_ID : term / 2;
  }

  void stop() {
    isStopped = true;
  }

  private void next() {
    timestampMs = client.wallMs();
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
    var record = new SimpleRecord(timestampMs, value.getBytes(StandardCharsets.UTF_8));
    var partition =
        new ProduceRequestData.PartitionProduceData()
            .setRecords(
                MemoryRecords.withIdempotentRecords(
                    Compression.NONE, producerId(), (short) 0, sequence, record));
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
    // The application that sent it has ended, and its record may belong to either term.
    if (sentTerm != term || !(response instanceof ProduceResponseData produced)) {
      retry(value, sentTerm);
      return;
    }
    var result = produced.responses().iterator().next().partitionResponses().get(0);
    Errors error = Errors.forCode(result.errorCode());
    if (error == Errors.NONE || error == Errors.DUPLICATE_SEQUENCE_NUMBER) {
      acknowledged.add(
          new Acknowledged(value, result.baseOffset(), sentTerm, client.responseSentAtMs()));
      sequence++;
      client.after(1 + client.randomness().nextInt(MAX_PAUSE_MS), this::next);
      return;
    }
    retry(value, sentTerm);
  }

  private void retry(String value, int sentTerm) {
    client.refresh();
    client.after(1 + client.randomness().nextInt(MAX_PAUSE_MS), () -> send(value, sentTerm));
  }
}
