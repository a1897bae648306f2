package dev.tidemark.protocol;

import dev.tidemark.env.OutboundFrame;
import java.nio.ByteBuffer;
import java.util.function.Supplier;
import org.apache.kafka.common.errors.InvalidRequestException;
import org.apache.kafka.common.protocol.ApiKeys;
import org.apache.kafka.common.protocol.ApiMessage;
import org.apache.kafka.common.protocol.ByteBufferAccessor;
import org.apache.kafka.common.protocol.Errors;
import org.apache.kafka.common.protocol.MessageUtil;
import org.apache.kafka.common.protocol.types.Schema;
import org.apache.kafka.common.protocol.types.Struct;
import org.apache.kafka.common.requests.AbstractRequest;
import org.apache.kafka.common.requests.RequestHeader;
import org.jspecify.annotations.Nullable;

/**
 * A request for which an error in each entry would hold a shard as long as handling it. It gets one
 * error if its response has room for that. Otherwise its connection is closed.
 */
public final class RequestLimitException extends InvalidRequestException {
  private static final long serialVersionUID = 1L;

  private final transient @Nullable OutboundFrame response;

  public RequestLimitException(String message) {
    this(message, null);
  }

  private RequestLimitException(String message, @Nullable OutboundFrame response) {
    super(message);
    this.response = response;
  }

  static RequestLimitException tooManyEntries(int limit) {
    return new RequestLimitException(
        "the request's arrays have more than " + limit + " entries; send several requests");
  }

  /** What to send for a frame that was rejected while it was read; null to close instead. */
  public @Nullable OutboundFrame response() {
    return response;
  }

  /** The same error for a request that is small enough for its API's usual error response. */
  InvalidRequestException forEachEntry() {
    return new InvalidRequestException(getMessage());
  }

  /** The same with a {@link #response}, if one error can stand for the request. */
  RequestLimitException answering(RequestHeader header) {
    return response == null ? answering(header, asOneError(header)) : this;
  }

  /** The same, or else with an error in each entry, which is too slow for a shard. */
  RequestLimitException answering(RequestHeader header, Supplier<ReceivedRequest> request) {
    ApiMessage error = asOneError(header);
    if (error != null) {
      return answering(header, error);
    }
    try {
      AbstractRequest body = request.get().body();
      RequestedKeys.checkErrorResponse(body.data());
      return answering(header, body.getErrorResponse(0, forEachEntry()).data());
    } catch (RuntimeException e) {
      return this; // it exceeds another limit too
    }
  }

  private RequestLimitException answering(RequestHeader header, @Nullable ApiMessage error) {
    return error == null
        ? this
        : new RequestLimitException(
            String.valueOf(getMessage()),
            ResponseEncoder.encode(
                header.apiKey(), header.apiVersion(), header.correlationId(), error));
  }

  /** A response without entries; null if it has no error code that clients would heed. */
  public @Nullable ApiMessage asOneError(RequestHeader header) {
    ApiKeys api = header.apiKey();
    short version = header.apiVersion();
    Schema schema = api.messageType.responseSchemas()[version];
    // Clients would take an empty Metadata response to mean that their topics do not exist.
    if (schema.get("error_code") == null || api == ApiKeys.METADATA) {
      return null;
    }
    ApiMessage error = api.messageType.newResponse();
    Struct fields = schema.read(MessageUtil.toByteBufferAccessor(error, version).buffer());
    fields.set("error_code", Errors.INVALID_REQUEST.code());
    if (fields.hasField("error_message")) {
      fields.set("error_message", getMessage());
    }
    ByteBuffer bytes = ByteBuffer.allocate(fields.sizeOf());
    fields.writeTo(bytes);
    error.read(new ByteBufferAccessor(bytes.flip()), version);
    return error;
  }
}
