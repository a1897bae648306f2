package dev.tidemark.server.records;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.apache.kafka.common.acl.AclOperation.READ;
import static org.apache.kafka.common.acl.AclOperation.WRITE;

import dev.tidemark.client.FenceTopic;
import dev.tidemark.server.http.HttpCall;
import dev.tidemark.server.http.HttpException;
import dev.tidemark.server.http.HttpReply;
import dev.tidemark.server.http.LocalBroker;
import dev.tidemark.server.http.Parameters;
import dev.tidemark.server.http.Route;
import dev.tidemark.server.http.RouteRule;
import io.netty.handler.codec.http.HttpResponseStatus;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import java.util.concurrent.Semaphore;
import java.util.function.IntFunction;
import java.util.stream.Stream;
import org.apache.kafka.common.record.internal.SimpleRecord;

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

  /** With the longest timeout, it stays below the connection's limit for handling a request. */
  private static final int MAX_WAIT_MS = 55_000;

  /** Credentials are checked only when a stream starts. */
  private static final int MAX_STREAM_MS = 600_000;

  /** The limit on long polls and streams, which leaves connections for other requests. */
  static final int MAX_WAITING = 128;

  /**
   * Added to the request's timeout, so that the data shard can report its own, more precise,
   * timeout error first.
   */
  static final long GRACE_MS = 1_000;

  private static final int CHEAP_BODY_BYTES = 32 << 10;
  private static final short ACKS_ALL = -1;
  private static final String[] PRODUCE_PARAMETERS = {
    "acks", "key", "key-schema", "key-message", "value-schema", "value-message", "timeout-ms"
  };

  private final LocalBroker local;
  private final Executor worker;
  private final RecordSchemas schemas;

  private final ProduceForwarder forwarder;
  private final Semaphore waiting = new Semaphore(MAX_WAITING);

  /**
   * {@code forwarding} creates the pool whose threads block while they call the broker with that
   * id.
   */
  public RecordRoutes(
      LocalBroker local, Executor worker, RecordSchemas schemas, IntFunction<Executor> forwarding) {
    this.local = local;
    this.worker = worker;
    this.schemas = schemas;
    this.forwarder = new ProduceForwarder(forwarding);
  }

  public List<Route> routes() {
    return Stream.concat(recordRoutes().stream(), new TopicRoutes(local, worker).routes().stream())
        .toList();
  }

  private List<Route> recordRoutes() {
    return List.of(
        readRoute(RECORDS, this::read, "wait-ms"),
        readRoute("/v1/topics/{topic}/partitions/{partition}/events", this::stream, "duration-ms"),
        Route.post(
            "/v1/topics/{topic}/records",
            RouteRule.topic(WRITE, Parameters::topic),
            this::produceByKey,
            PRODUCE_PARAMETERS),
        Route.post(
            RECORDS, RouteRule.topic(WRITE, Parameters::topic), this::produce, PRODUCE_PARAMETERS),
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

  private static Route readRoute(String path, Route.Handler handler, String waitParameter) {
    return Route.get(
        path,
        Route.Access.LOOPBACK,
        RouteRule.topic(READ, Parameters::topic),
        handler,
        "offset",
        "consistency",
        "max-staleness-ms",
        "token",
        "confirm",
        "max-records",
        "max-bytes",
        "isolation",
        "encoding",
        "timeout-ms",
        waitParameter);
  }

  static int timeoutMs(Parameters parameters) {
    return parameters.number("timeout-ms", 1, MAX_TIMEOUT_MS, DEFAULT_TIMEOUT_MS);
  }

  private CompletableFuture<HttpReply> read(HttpCall call, Parameters parameters) {
    ReadRequest request = ReadRequest.parse(parameters, local);
    int waitMs = parameters.number("wait-ms", 0, MAX_WAIT_MS, 0);
    if (waitMs > 0) {
      admitWaiting(call);
    } else if (!parameters.has("isolation") && TransactionWait.appliesTo(request.read())) {
      return new TransactionWait(
              call, ms -> new RecordPoll(local, worker, schemas, call, ms), request)
          .read()
          .thenApply(RecordPage::reply);
    }
    return new RecordPoll(local, worker, schemas, call, waitMs)
        .start(request)
        .thenApply(RecordPage::reply);
  }

  private CompletableFuture<HttpReply> stream(HttpCall call, Parameters parameters) {
    ReadRequest request = ReadRequest.parse(parameters, local);
    int durationMs = parameters.number("duration-ms", 1, MAX_STREAM_MS, MAX_STREAM_MS);
    admitWaiting(call);
    return new EventStream(
            call, waitMs -> new RecordPoll(local, worker, schemas, call, waitMs), durationMs)
        .open(request);
  }

  private void admitWaiting(HttpCall call) {
    if (!waiting.tryAcquire()) {
      throw new HttpException(
          HttpResponseStatus.SERVICE_UNAVAILABLE,
          "OVERLOADED",
          MAX_WAITING
              + " long polls and event streams are open. Retry, or use another broker or a Kafka client.");
    }
    call.whenEnded(waiting::release);
  }

  private CompletableFuture<HttpReply> produce(HttpCall call, Parameters parameters) {
    int partition = parameters.partition().partition();
    ProduceCall produce = produceCall(call, parameters);
    byte[] body = call.body();
    return CompletableFuture.completedFuture(body)
        .thenComposeAsync(
            bytes -> produce.writeTo(partition, records(call, parameters, bytes)),
            parserOf(parameters, body, Runnable::run));
  }

  private CompletableFuture<HttpReply> produceByKey(HttpCall call, Parameters parameters) {
    ProduceCall produce = produceCall(call, parameters);
    byte[] body = call.body();
    Executor executor = parserOf(parameters, body, call.loop());
    return CompletableFuture.completedFuture(body)
        .thenComposeAsync(
            bytes ->
                new KeyedProduce(produce, records(call, parameters, bytes), forwarder)
                    .start(executor),
            executor);
  }

  private ProduceCall produceCall(HttpCall call, Parameters parameters) {
    String level = parameters.choice("acks", "all", "1", "0");
    short acks = level.equals("all") ? ACKS_ALL : Short.parseShort(level);
    return new ProduceCall(
        local, call, parameters.topic(), acks, Deadline.afterMs(timeoutMs(parameters)));
  }

  private Executor parserOf(Parameters parameters, byte[] body, Executor ifCheap) {
    if (parameters.has("key-schema") || parameters.has("value-schema")) {
      return schemas.worker();
    }
    return body.length <= CHEAP_BODY_BYTES ? ifCheap : worker;
  }

  private List<SimpleRecord> records(HttpCall call, Parameters parameters, byte[] body) {
    long nowMs = System.currentTimeMillis();
    RecordSchemas.Encoder keys = schemas.encoder(call, parameters, "key");
    RecordSchemas.Encoder values = schemas.encoder(call, parameters, "value");
    byte[] key = parameters.has("key") ? parameters.text("key").getBytes(UTF_8) : null;
    if (!call.isJson()) {
      return List.of(
          new SimpleRecord(
              nowMs,
              key == null || keys == null ? key : keys.encode(parameters.text("key")),
              values == null ? body : values.encode(new String(body, UTF_8))));
    }
    if (key != null) {
      throw HttpException.invalid(
          "Parameter 'key' does not apply to a JSON body. Give each record its key, or send one value as text/plain.");
    }
    return ProduceBody.parse(body, nowMs, keys, values);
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
    return new ProduceCall(
            local, call, FenceTopic.NAME, ACKS_ALL, Deadline.afterMs(timeoutMs(parameters)))
        .writeTo(FenceTopic.PARTITION, List.of(claim));
  }
}
