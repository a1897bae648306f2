package dev.tidemark.server.records;

import com.fasterxml.jackson.core.JsonGenerator;
import dev.tidemark.freshness.RecordResult.Written;
import dev.tidemark.server.http.HttpException;
import dev.tidemark.server.http.HttpReply;
import dev.tidemark.server.http.Router;
import io.netty.handler.codec.http.HttpResponseStatus;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.Executor;
import java.util.concurrent.ThreadLocalRandom;
import org.apache.kafka.clients.producer.internals.BuiltInPartitioner;
import org.apache.kafka.common.protocol.Errors;
import org.apache.kafka.common.record.internal.DefaultRecordBatch;
import org.apache.kafka.common.record.internal.SimpleRecord;
import org.apache.kafka.common.utils.Utils;
import org.apache.kafka.image.TopicImage;

/**
 * One request whose records are partitioned as by Kafka's Java producer. If they fall in one
 * partition, the request is redirected like any write. No redirect can serve several leaders, so
 * otherwise this broker forwards the batches that it does not lead.
 */
final class KeyedProduce {
  private static final int MAX_PARTITIONS = 1_000;

  private final ProduceCall produce;
  private final List<SimpleRecord> records;
  private final ProduceForwarder forwarder;
  private final int nodeId;

  /** The indexes in {@link #records}, by partition. */
  private final Map<Integer, List<Integer>> indexes = new TreeMap<>();

  private final Map<Integer, Written> written = new ConcurrentHashMap<>();
  private final Map<Integer, HttpException> failed = new ConcurrentHashMap<>();

  KeyedProduce(ProduceCall produce, List<SimpleRecord> records, ProduceForwarder forwarder) {
    this.produce = produce;
    this.records = records;
    this.forwarder = forwarder;
    this.nodeId = produce.local().config().nodeId();
  }

  /** {@code executor} encodes the batches and the response. */
  CompletableFuture<HttpReply> start(Executor executor) {
    return produce
        .admit(DefaultRecordBatch.sizeInBytes(records))
        .thenComposeAsync(this::write, executor)
        .thenApplyAsync(done -> reply(), executor);
  }

  private CompletableFuture<Void> write(ProduceCall.Admitted admitted) {
    TopicImage topic = admitted.image().topics().getTopic(produce.topic());
    if (topic == null) {
      throw RecordErrors.unknownTopic(produce.topic());
    }
    assignPartitions(topic);
    Map<Integer, CompletableFuture<Written>> writes = new HashMap<>();
    Map<Integer, Map<Integer, ByteBuffer>> byLeader = new HashMap<>();
    indexes.forEach((partition, own) -> {
      ByteBuffer batch = ProduceCall.batch(own.stream().map(records::get).toList());
      int leader = Objects.requireNonNull(topic.partitions().get(partition)).leader;
      if (indexes.size() == 1 || leader == nodeId || leader < 0) {
        writes.put(partition, produce.append(admitted, partition, batch));
      } else {
        byLeader.computeIfAbsent(leader, _ -> new HashMap<>()).put(partition, batch);
      }
    });
    byLeader.forEach((leader, batches) ->
        writes.putAll(forwarder.send(produce, admitted.image(), leader, batches)));
    return CompletableFuture.allOf(
        writes.entrySet().stream()
            .map(one -> track(one.getKey(), one.getValue()))
            .toArray(CompletableFuture<?>[]::new));
  }

  private void assignPartitions(TopicImage topic) {
    int keyless = keylessPartition(topic);
    for (int i = 0; i < records.size(); i++) {
      ByteBuffer key = records.get(i).key();
      int partition =
          key == null
              ? keyless
              : BuiltInPartitioner.partitionForKey(Utils.toArray(key), topic.partitions().size());
      indexes.computeIfAbsent(partition, _ -> new ArrayList<>()).add(i);
    }
    if (indexes.size() > MAX_PARTITIONS) {
      throw HttpException.tooLarge(
          "The records fall in more than " + MAX_PARTITIONS + " partitions. Split the request.");
    }
  }

  /**
   * Prefers a partition that this broker leads, so that a redirected request is not redirected
   * again.
   */
  private int keylessPartition(TopicImage topic) {
    List<Integer> here = new ArrayList<>();
    List<Integer> elsewhere = new ArrayList<>();
    topic
        .partitions()
        .forEach((index, state) -> {
          if (state.hasLeader()) {
            (state.leader == nodeId ? here : elsewhere).add(index);
          }
        });
    List<Integer> choices = here.isEmpty() ? elsewhere : here;
    return choices.isEmpty() ? 0 : choices.get(ThreadLocalRandom.current().nextInt(choices.size()));
  }

  private CompletableFuture<Void> track(int partition, CompletableFuture<Written> write) {
    return write
        .thenAccept(result -> written.put(partition, result))
        .exceptionally(failure -> {
          HttpException error = Router.toError(produce.call(), failure);
          boolean cannotRedirect =
              indexes.size() > 1
                  && (error.status() == HttpResponseStatus.TEMPORARY_REDIRECT.code()
                      || error.status() == HttpResponseStatus.MISDIRECTED_REQUEST.code());
          failed.put(
              partition,
              cannotRedirect
                  ? HttpException.unavailable(
                      Errors.NOT_LEADER_OR_FOLLOWER,
                      "The leader has changed, and these records were not written. Retry.")
                  : error);
          return null;
        });
  }

  /** A partial write gets 504, which neither counts as a success nor is retried blindly. */
  private HttpReply reply() {
    if (failed.isEmpty()) {
      return produce.success(records.size(), this::writePartitions);
    }
    boolean allAlike =
        written.isEmpty()
            && failed.values().stream().map(HttpException::status).distinct().count() == 1;
    HttpException error =
        allAlike
            ? failed.values().iterator().next()
            : new HttpException(
                HttpResponseStatus.GATEWAY_TIMEOUT,
                "PARTIAL_WRITE",
                "The write failed in %d of %d partitions. See 'partitions': records marked retriable were not written, but other failed ones may have been."
                    .formatted(failed.size(), indexes.size()));
    return error.reply(this::writePartitions);
  }

  private void writePartitions(JsonGenerator json) throws IOException {
    json.writeArrayFieldStart("partitions");
    for (Map.Entry<Integer, List<Integer>> one : indexes.entrySet()) {
      json.writeStartObject();
      json.writeNumberField("partition", one.getKey());
      json.writeArrayFieldStart("indexes");
      for (int index : one.getValue()) {
        json.writeNumber(index);
      }
      json.writeEndArray();
      Written result = written.get(one.getKey());
      if (result != null) {
        produce.writePosition(json, result);
      } else {
        Objects.requireNonNull(failed.get(one.getKey())).writeFields(json);
      }
      json.writeEndObject();
    }
    json.writeEndArray();
  }
}
