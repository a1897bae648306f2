package dev.tidemark.testkit.engine;

import dev.tidemark.env.InboundFrame;
import dev.tidemark.env.OutboundFrame;
import dev.tidemark.env.Timers;
import dev.tidemark.protocol.ResponseEncoder;
import dev.tidemark.protocol.request.ReceivedRequest;
import dev.tidemark.testkit.spi.RequestFault;
import dev.tidemark.testkit.spi.RequestFault.Kind;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.util.List;
import java.util.Set;
import org.apache.kafka.common.KafkaException;
import org.apache.kafka.common.message.FetchRequestData;
import org.apache.kafka.common.message.FetchResponseData;
import org.apache.kafka.common.message.InitProducerIdRequestData;
import org.apache.kafka.common.protocol.ApiKeys;
import org.apache.kafka.common.protocol.ApiMessage;
import org.apache.kafka.common.protocol.Errors;
import org.apache.kafka.common.requests.FetchResponse;
import org.apache.kafka.common.requests.ProduceRequest;
import org.jspecify.annotations.Nullable;

/** A request, its response, and the fault that applies to it. */
final class Exchange {
  private static final int LENGTH_BYTES = 4;
  private static final int VERSION_AT = 2;
  private static final int ID_AT = 4;
  private static final int CLIENT_AT = 8;
  private static final Set<Errors> FETCH_SESSION_ERRORS =
      Set.of(
          Errors.FETCH_SESSION_ID_NOT_FOUND,
          Errors.INVALID_FETCH_SESSION_EPOCH,
          Errors.FETCH_SESSION_TOPIC_ID_ERROR);

  private final ServedRequests served;
  private final ApiKeys api;
  private final short version;
  private final int id;
  private final String clientId;
  private @Nullable ReceivedRequest request;
  private NamedPartitions partitions = NamedPartitions.NONE;
  private @Nullable SentRecords sent;
  private @Nullable RequestFault fault;
  private @Nullable RequestFault heldBy;
  private @Nullable OutboundFrame error;
  private @Nullable OutboundFrame responseFrame;
  private boolean isTimerSet;
  private boolean due;

  private Exchange(ServedRequests served, ApiKeys api, short version, int id, String clientId) {
    this.served = served;
    this.api = api;
    this.version = version;
    this.id = id;
    this.clientId = clientId;
  }

  /** Parses only the header. A frame without a valid header is left for the node to reject. */
  static Exchange parseHeader(InboundFrame frame, ServedRequests served) {
    ByteBuffer bytes = frame.buffer();
    int at = bytes.position();
    boolean hasHeader =
        bytes.remaining() >= CLIENT_AT + Short.BYTES && ApiKeys.hasId(bytes.getShort(at));
    if (!hasHeader) {
      return new Exchange(served, ApiKeys.API_VERSIONS, (short) 0, 0, "");
    }
    int length = Math.max(0, bytes.getShort(at + CLIENT_AT));
    byte[] name = new byte[Math.min(length, bytes.remaining() - CLIENT_AT - Short.BYTES)];
    bytes.duplicate().position(at + CLIENT_AT + Short.BYTES).get(name);
    return new Exchange(
        served,
        ApiKeys.forId(bytes.getShort(at)),
        bytes.getShort(at + VERSION_AT),
        bytes.getInt(at + ID_AT),
        new String(name, StandardCharsets.UTF_8));
  }

  static int idOf(OutboundFrame responseFrame) {
    ByteBuffer bytes = ((OutboundFrame.Bytes) responseFrame.parts().get(0)).buffer();
    return bytes.getInt(bytes.position() + LENGTH_BYTES);
  }

  String api() {
    return api.name();
  }

  int id() {
    return id;
  }

  String clientId() {
    return clientId;
  }

  // ---- the request

  /**
   * Extracts what may be needed later, before the request's buffer is released. Every Fetch is
   * parsed, since incremental ones build on it.
   *
   * @param fetched the partitions of the connection's fetch session
   * @return the session's partitions after this request
   */
  NamedPartitions read(InboundFrame frame, NamedPartitions fetched) {
    boolean isRecorded = api == ApiKeys.PRODUCE && served.recordsWrites();
    if (api != ApiKeys.FETCH
        && api != ApiKeys.INIT_PRODUCER_ID
        && !isRecorded
        && served.faults().stream().noneMatch(one -> one.filter().api().equals(api.name()))) {
      return fetched;
    }
    ReceivedRequest received;
    try {
      received = ReceivedRequest.parse(frame.buffer().duplicate());
    } catch (KafkaException e) {
      return fetched; // the node hits and reports the same error
    }
    request = received;
    if (received.body().data() instanceof InitProducerIdRequestData init
        && init.transactionalId() != null) {
      served.onInitProducer(init.transactionalId(), clientId);
    }
    if (received.body().data() instanceof FetchRequestData fetch) {
      partitions = fetched.followedBy(fetch);
      return partitions;
    }
    partitions = NamedPartitions.of(received.body().data());
    if (isRecorded) {
      sent = new SentRecords((ProduceRequest) received.body(), clientId, served.topicNames());
    }
    return fetched;
  }

  /** Returns null unless this is a Produce that a history records. */
  @Nullable SentRecords sent() {
    return sent;
  }

  /** Finds the fault that applies to this request. */
  void matchFault() {
    ReceivedRequest received = request;
    if (received == null || !expectsResponse()) {
      return;
    }
    for (RequestFault one : served.faults()) {
      if (fault == null && one.kind() != Kind.HOLD && matches(one) && one.take()) {
        fault = one;
        if (!one.error().isEmpty()) {
          error = error(received, Errors.valueOf(one.error()), one.filter());
        }
      }
    }
    if (isRejected()) {
      responseFrame = error;
    }
  }

  private boolean matches(RequestFault one) {
    RequestFault.Filter filter = one.filter();
    return filter.api().equals(api.name())
        && (filter.clientId() == null || filter.clientId().equals(clientId))
        && (filter.topic() == null
            || partitions.contains(filter.topic(), filter.partition(), served.topicNames()));
  }

  private OutboundFrame error(
      ReceivedRequest received, Errors injected, RequestFault.Filter filter) {
    ApiMessage response =
        api == ApiKeys.FETCH && !FETCH_SESSION_ERRORS.contains(injected)
            ? fetchError(injected, filter)
            : received.body().getErrorResponse(0, injected.exception()).data();
    return ResponseEncoder.encode(api, version, id, response);
  }

  /**
   * Builds a Fetch response with the error at partition level, the only level at which a consumer
   * acts on it. The response has no session id, so the consumer starts a new session.
   */
  private FetchResponseData fetchError(Errors injected, RequestFault.Filter filter) {
    FetchResponseData response = new FetchResponseData();
    for (NamedPartitions.Named one : partitions.all()) {
      boolean fails =
          filter.topic() == null || one.is(filter.topic(), filter.partition(), served.topicNames());
      var data = FetchResponse.partitionResponse(one.partition(), fails ? injected : Errors.NONE);
      response
          .responses()
          .add(
              new FetchResponseData.FetchableTopicResponse()
                  .setTopic(one.topic())
                  .setTopicId(one.topicId())
                  .setPartitions(List.of(data)));
    }
    return response;
  }

  /** False only for a parsed Produce request with acks=0. */
  boolean expectsResponse() {
    return request == null
        || !(request.body() instanceof ProduceRequest produce)
        || produce.acks() != 0;
  }

  boolean isRejected() {
    return fault != null && fault.kind() == Kind.REFUSE;
  }

  @Nullable RequestFault fault() {
    return fault;
  }

  // ---- the response

  void setResponse(OutboundFrame frame) {
    OutboundFrame replacement = error;
    if (replacement != null) {
      frame.release();
    }
    responseFrame = replacement == null ? frame : replacement;
  }

  boolean hasResponse() {
    return responseFrame != null;
  }

  OutboundFrame frame() {
    if (responseFrame == null) {
      throw new IllegalStateException("request " + id + " has no response yet");
    }
    return responseFrame;
  }

  /** Whether one of the faults currently holds the response. */
  boolean isHeldBy(List<RequestFault> faults) {
    for (RequestFault one : faults) {
      if (one.kind() == Kind.HOLD && matches(one)) {
        if (!one.equals(heldBy)) {
          heldBy = one;
          int _ = one.times().incrementAndGet();
        }
        return true;
      }
    }
    return false;
  }

  boolean isDue() {
    return due;
  }

  void awaitDue(Timers timers, long delayMs, Runnable then) {
    if (!isTimerSet) {
      isTimerSet = true;
      timers.schedule(
          delayMs,
          () -> {
            due = true;
            then.run();
          });
    }
  }

  /** Counts the fault's occurrence when the response leaves the queue. */
  void countFault() {
    if (fault != null) {
      int _ = fault.times().incrementAndGet();
    }
  }
}
