package dev.tidemark.server.records;

import com.fasterxml.jackson.core.JsonGenerator;
import dev.tidemark.acl.Permissions;
import dev.tidemark.freshness.Position;
import dev.tidemark.freshness.RecordResult;
import dev.tidemark.freshness.RecordResult.Written;
import dev.tidemark.node.Broker;
import dev.tidemark.quota.QuotaType;
import dev.tidemark.server.http.HttpCall;
import dev.tidemark.server.http.HttpReply;
import dev.tidemark.server.http.LocalBroker;
import dev.tidemark.server.http.RouteRule;
import io.netty.handler.codec.http.HttpResponseStatus;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.function.Consumer;
import org.apache.kafka.common.TopicIdPartition;
import org.apache.kafka.common.Uuid;
import org.apache.kafka.common.acl.AclOperation;
import org.apache.kafka.common.compress.Compression;
import org.apache.kafka.common.record.internal.MemoryRecords;
import org.apache.kafka.common.record.internal.SimpleRecord;
import org.apache.kafka.image.MetadataImage;
import org.apache.kafka.image.TopicImage;

/** The steps of one request that writes to a topic. Their futures complete on any thread. */
record ProduceCall(LocalBroker local, HttpCall call, String topic, short acks, Deadline deadline) {
  /** How long the metadata of a new topic may take to arrive. */
  private static final long UNKNOWN_TOPIC_WAIT_MS = 60;

  /** A request that may write, with metadata that has its topic if that could be created. */
  record Admitted(CallerQuotas quotas, MetadataImage image) {}

  static ByteBuffer batch(List<SimpleRecord> records) {
    return MemoryRecords.withRecords(Compression.NONE, records.toArray(SimpleRecord[]::new))
        .buffer();
  }

  /**
   * Checks and charges the quotas in one event, so that parallel requests cannot all pass, and
   * creates a missing topic.
   */
  CompletableFuture<Admitted> admit(int bytes) {
    return local.call(
        deadline.remainingMs() + RecordRoutes.GRACE_MS,
        (broker, done) -> admit(broker, bytes, done, done::complete));
  }

  private void admit(
      Broker broker, int bytes, CompletableFuture<?> failed, Consumer<Admitted> next) {
    CallerQuotas quotas = new CallerQuotas(broker, call, QuotaType.PRODUCE);
    quotas.admit();
    quotas.charge(QuotaType.PRODUCE, bytes);
    TopicAutoCreation.ensureTopic(
        broker,
        local.config(),
        call.permissionsAt(broker),
        topic,
        () ->
            ifStillAllowed(
                broker,
                failed,
                () -> next.accept(new Admitted(quotas, broker.insight().applied()))),
        rejected -> failed.completeExceptionally(RecordErrors.of(rejected)));
  }

  /** Appends a batch of an admitted request, or fails with an error or a redirect. */
  CompletableFuture<Written> append(Admitted admitted, int partition, ByteBuffer batch) {
    return local.write(
        deadline.remainingMs() + RecordRoutes.GRACE_MS,
        (broker, done) -> append(broker, admitted.quotas(), partition, batch, done));
  }

  /** Checks the permission again, since the request may have waited for its topic. */
  private void ifStillAllowed(Broker broker, CompletableFuture<?> failed, Runnable next) {
    try {
      RouteRule.requireAgain(call.permissionsAt(broker), AclOperation.WRITE, topic);
      next.run();
    } catch (RuntimeException e) {
      failed.completeExceptionally(e);
    }
  }

  /**
   * With an authorizer, writes only to the topic that exists at the check: a later one may have
   * other ACLs.
   */
  private void append(
      Broker broker,
      CallerQuotas quotas,
      int partition,
      ByteBuffer batch,
      CompletableFuture<Written> done) {
    Permissions caller = call.permissionsAt(broker);
    if (caller == null) {
      write(broker, quotas, new TopicIdPartition(Uuid.ZERO_UUID, partition, topic), batch, done);
      return;
    }
    Runnable write =
        () -> {
          TopicImage known = caller.topics().getTopic(topic);
          if (known == null) {
            throw RecordErrors.unknownTopic(topic);
          }
          write(broker, quotas, new TopicIdPartition(known.id(), partition, topic), batch, done);
        };
    if (caller.topics().getTopic(topic) == null) {
      local.schedule(UNKNOWN_TOPIC_WAIT_MS, () -> ifStillAllowed(broker, done, write));
    } else {
      ifStillAllowed(broker, done, write);
    }
  }

  private void write(
      Broker broker,
      CallerQuotas quotas,
      TopicIdPartition target,
      ByteBuffer batch,
      CompletableFuture<Written> done) {
    int bytes = batch.remaining();
    Consumer<RecordResult> onResult =
        result -> {
          if (result instanceof RecordResult.Redirect) {
            quotas.charge(QuotaType.PRODUCE, -bytes); // the leader charges them
          }
          if (result instanceof Written written) {
            done.complete(written);
          } else {
            done.completeExceptionally(RecordErrors.of(result, call, broker, local.config()));
          }
        };
    quotas.timed(() ->
        broker.records().write(target, batch, acks, Math.max(1, deadline.remainingMs()), onResult));
  }

  /** Serves a whole request for one partition, with one visit to the data shard. */
  CompletableFuture<HttpReply> writeTo(int partition, List<SimpleRecord> records) {
    ByteBuffer batch = batch(records);
    int count = records.size();
    return local
        .<Written>write(
            deadline.remainingMs() + RecordRoutes.GRACE_MS,
            (broker, done) ->
                admit(
                    broker,
                    batch.remaining(),
                    done,
                    admitted -> append(broker, admitted.quotas(), partition, batch, done)))
        .thenApplyAsync(
            written -> success(count, json -> writePosition(json, written)), call.loop());
  }

  HttpReply success(int count, HttpReply.Fields fields) {
    return HttpReply.json(
        acks == 0 ? HttpResponseStatus.ACCEPTED : HttpResponseStatus.OK,
        json -> {
          fields.write(json);
          json.writeNumberField("count", count);
          json.writeNumberField("broker", local.config().nodeId());
        });
  }

  void writePosition(JsonGenerator json, Written written) throws IOException {
    Position last = written.position();
    if (last != null) {
      json.writeStringField("token", Tokens.text(last));
      json.writeStringField("topicId", last.topicId().toString());
      json.writeNumberField("leaderEpoch", last.leaderEpoch());
    }
    if (acks != 0) {
      json.writeNumberField("offset", written.baseOffset());
    }
  }
}
