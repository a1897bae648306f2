package dev.tidemark.server.records;

import static io.netty.handler.codec.http.HttpResponseStatus.ACCEPTED;
import static io.netty.handler.codec.http.HttpResponseStatus.OK;
import static java.nio.charset.StandardCharsets.UTF_8;
import static org.apache.kafka.common.acl.AclOperation.READ;
import static org.apache.kafka.common.acl.AclOperation.WRITE;

import com.fasterxml.jackson.core.JsonGenerator;
import dev.tidemark.client.FenceTopic;
import dev.tidemark.freshness.Position;
import dev.tidemark.freshness.RecordResult;
import dev.tidemark.freshness.RecordResult.Served;
import dev.tidemark.freshness.RecordResult.Written;
import dev.tidemark.node.Broker;
import dev.tidemark.server.http.HttpAddresses;
import dev.tidemark.server.http.HttpCall;
import dev.tidemark.server.http.HttpException;
import dev.tidemark.server.http.HttpReply;
import dev.tidemark.server.http.LocalBroker;
import dev.tidemark.server.http.Parameters;
import dev.tidemark.server.http.Route;
import dev.tidemark.server.http.RouteRule;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import java.util.function.BiConsumer;
import java.util.function.Consumer;
import java.util.function.Function;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.compress.Compression;
import org.apache.kafka.common.record.internal.MemoryRecords;
import org.apache.kafka.common.record.internal.SimpleRecord;
import org.apache.kafka.image.MetadataImage;
import org.jspecify.annotations.Nullable;

/**
 * The routes under {@code /v1}. The data shard only appends and copies batches; JSON is handled on
 * the event loop, or by a worker if it is large.
 */
public final class RecordRoutes {
  static final int MAX_RECORDS = 10_000;
  static final int MAX_HEADERS = 100_000;

  private static final String RECORDS = "/v1/topics/{topic}/partitions/{partition}/records";
  private static final int DEFAULT_TIMEOUT_MS = 5_000;
  private static final int MAX_TIMEOUT_MS = 60_000;

  /**
   * Added to the request's timeout, so that the data shard can report its own, more precise,
   * timeout error first.
   */
  private static final int GRACE_MS = 1_000;

  private static final int CHEAP_BODY_BYTES = 32 << 10;
  private static final short ACKS_ALL = -1;

  private final LocalBroker local;
  private final Executor worker;

  /** A result, with the metadata that a redirect needs. */
  private record Outcome(RecordResult result, MetadataImage image) {}

  public RecordRoutes(LocalBroker local, Executor worker) {
    this.local = local;
    this.worker = worker;
  }

  public List<Route> routes() {
    return List.of(
        Route.get(
            RECORDS,
            Route.Access.LOOPBACK,
            RouteRule.topic(READ, RecordRoutes::topic),
            this::read,
            "offset",
            "consistency",
            "max-staleness-ms",
            "token",
            "confirm",
            "max-records",
            "max-bytes",
            "isolation",
            "encoding",
            "timeout-ms"),
        Route.post(
            RECORDS,
            RouteRule.topic(WRITE, RecordRoutes::topic),
            this::produce,
            "acks",
            "key",
            "timeout-ms"),
        Route.post(
            "/v1/fences/{name}",
            RouteRule.topic(WRITE, parameters -> FenceTopic.NAME),
            this::acquireFence,
            "holder",
            "timeout-ms"),
        Route.get(
            "/v1/openapi.json",
            Route.Access.OPEN,
            RouteRule.PUBLIC,
            (call, parameters) ->
                CompletableFuture.completedFuture(
                    HttpReply.resource(HttpReply.JSON, RecordRoutes.class, "openapi.json"))));
  }

  private static String topic(Parameters parameters) {
    return parameters.partition().topic();
  }

  static int timeoutMs(Parameters parameters) {
    return parameters.number("timeout-ms", 1, MAX_TIMEOUT_MS, DEFAULT_TIMEOUT_MS);
  }

  private CompletableFuture<HttpReply> read(HttpCall call, Parameters parameters) {
    ReadRequest request = ReadRequest.parse(parameters);
    return run(
        call,
        request.read().timeoutMs(),
        (broker, done) -> broker.records().read(request.read(), done),
        result -> {
          Served served = (Served) result;
          return CompletableFuture.supplyAsync(
              () -> served(request, served), RecordsJson.isCheap(served) ? Runnable::run : worker);
        });
  }

  private HttpReply served(ReadRequest request, Served served) {
    return HttpReply.json(
        OK,
        json -> {
          new RecordsJson(json, request, served).write();
          json.writeStringField("consistency", request.consistency());
          json.writeObjectField(
              "stalenessMs", served.stalenessMs() < 0 ? null : served.stalenessMs());
          json.writeNumberField("broker", local.config().nodeId());
          json.writeNumberField("leaderEpoch", served.leaderEpoch());
          json.writeNumberField("logStartOffset", served.logStartOffset());
          json.writeNumberField("highWatermark", served.highWatermark());
          json.writeNumberField("lastStableOffset", served.stable().lastStableOffset());
        });
  }

  private CompletableFuture<HttpReply> produce(HttpCall call, Parameters parameters) {
    TopicPartition partition = parameters.partition();
    int timeoutMs = timeoutMs(parameters);
    String level = parameters.choice("acks", "all", "1", "0");
    short acks = level.equals("all") ? ACKS_ALL : Short.parseShort(level);
    byte[] body = call.body();
    return CompletableFuture.supplyAsync(
            () -> records(call, parameters, body),
            body.length <= CHEAP_BODY_BYTES ? Runnable::run : worker)
        .thenCompose(records -> write(call, partition, records, acks, timeoutMs));
  }

  private static List<SimpleRecord> records(HttpCall call, Parameters parameters, byte[] body) {
    long nowMs = System.currentTimeMillis();
    byte[] key = parameters.has("key") ? parameters.text("key").getBytes(UTF_8) : null;
    if (!call.isJson()) {
      return List.of(new SimpleRecord(nowMs, key, body));
    }
    if (key != null) {
      throw HttpException.invalid(
          "Parameter 'key' does not apply to a JSON body. Give each record its key, or send one value as text/plain.");
    }
    return ProduceBody.parse(body, nowMs);
  }

  private CompletableFuture<HttpReply> acquireFence(HttpCall call, Parameters parameters) {
    if (call.body().length > 0) {
      throw HttpException.invalid(
          "A fence claim has no body. Describe the holder with the parameter 'holder'.");
    }
    SimpleRecord claim;
    try {
      claim =
          new SimpleRecord(
              System.currentTimeMillis(),
              FenceTopic.key(parameters.text("name")),
              FenceTopic.value(parameters.text("holder", "")));
    } catch (IllegalArgumentException e) {
      throw HttpException.invalid(String.valueOf(e.getMessage()));
    }
    return write(
        call,
        new TopicPartition(FenceTopic.NAME, FenceTopic.PARTITION),
        List.of(claim),
        ACKS_ALL,
        timeoutMs(parameters));
  }

  private CompletableFuture<HttpReply> write(
      HttpCall call,
      TopicPartition partition,
      List<SimpleRecord> records,
      short acks,
      int timeoutMs) {
    ByteBuffer batch =
        MemoryRecords.withRecords(Compression.NONE, records.toArray(SimpleRecord[]::new)).buffer();
    int count = records.size();
    return run(
        call,
        timeoutMs,
        (broker, done) ->
            TopicAutoCreation.ensureTopic(
                broker,
                local.config(),
                call.permissionsAt(broker),
                partition.topic(),
                () ->
                    broker
                        .records()
                        .write(
                            partition.topic(), partition.partition(), batch, acks, timeoutMs, done),
                done),
        result ->
            CompletableFuture.completedFuture(
                HttpReply.json(
                    acks == 0 ? ACCEPTED : OK, json -> written(json, (Written) result, count))));
  }

  private void written(JsonGenerator json, Written written, int count) throws IOException {
    Position last = written.position();
    if (last != null) {
      json.writeStringField("token", Tokens.text(last));
      json.writeStringField("topicId", last.topicId().toString());
      json.writeNumberField("leaderEpoch", last.leaderEpoch());
      json.writeNumberField("offset", written.baseOffset());
    }
    json.writeNumberField("count", count);
    json.writeNumberField("broker", local.config().nodeId());
  }

  /** Runs {@code operation} on the data shard, and {@code onSuccess} back on the event loop. */
  private CompletableFuture<HttpReply> run(
      HttpCall call,
      long timeoutMs,
      BiConsumer<Broker, Consumer<RecordResult>> operation,
      Function<RecordResult, CompletableFuture<HttpReply>> onSuccess) {
    BiConsumer<Broker, CompletableFuture<Outcome>> onShard =
        (broker, outcome) ->
            operation.accept(
                broker,
                result -> outcome.complete(new Outcome(result, broker.insight().applied())));
    long waitMs = timeoutMs + GRACE_MS;
    return (call.method().equals("POST")
            ? local.write(waitMs, onShard)
            : local.call(waitMs, onShard))
        .thenApply(
            outcome -> {
              if (outcome.result() instanceof Served served) {
                call.reserve(served.batches().remaining());
              }
              return outcome;
            })
        .thenComposeAsync(
            outcome -> {
              HttpReply failure = failure(call, outcome);
              return failure == null
                  ? onSuccess.apply(outcome.result())
                  : CompletableFuture.completedFuture(failure);
            },
            call.loop());
  }

  private @Nullable HttpReply failure(HttpCall call, Outcome outcome) {
    if (outcome.result() instanceof RecordResult.Redirect to) {
      return RecordErrors.redirect(
          to.leaderId(),
          HttpAddresses.url(outcome.image(), local.config(), to.leaderId()),
          call.target());
    }
    if (outcome.result() instanceof RecordResult.Rejected rejected) {
      return RecordErrors.of(rejected).reply();
    }
    return outcome.result() instanceof RecordResult.TokenRejected rejected
        ? RecordErrors.of(rejected).reply()
        : null;
  }
}
