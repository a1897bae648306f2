package dev.tidemark.protocol.request;

import dev.tidemark.env.OutboundFrame;
import dev.tidemark.protocol.ResponseEncoder;
import dev.tidemark.shard.Failures;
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
 * Thrown for a request so large that building an error for each entry would block a shard as long
 * as handling it. The client gets one top-level error if the response has such a field; otherwise
 * its connection is closed.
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

  /**
   * The response to a frame that was rejected during parsing; null to close the connection instead.
   */
  public @Nullable OutboundFrame response() {
    return response;
  }

  /** Converts this to a per-entry error, for a request that is small enough for one. */
  InvalidRequestException forEachEntry() {
    return new InvalidRequestException(getMessage());
  }

  /** Returns a copy with a {@link #response}, if the API has a top-level error. */
  RequestLimitException withResponse(RequestHeader header) {
    return response == null ? withResponse(header, asTopLevelError(header)) : this;
  }

  /**
   * Like {@link #withResponse(RequestHeader)}, but falls back to an error for each entry if the API
   * has no top-level error. That is slow, so this must run in the background.
   */
  RequestLimitException withResponse(RequestHeader header, Supplier<ReceivedRequest> request) {
    ApiMessage error = asTopLevelError(header);
    if (error != null) {
      return withResponse(header, error);
    }
    return Failures.tryGet(
        () -> {
          AbstractRequest body = request.get().body();
          RequestedKeys.checkErrorResponse(body.data());
          return withResponse(header, body.getErrorResponse(0, forEachEntry()).data());
        },
        e -> this); // the request exceeds another limit too
  }

  private RequestLimitException withResponse(RequestHeader header, @Nullable ApiMessage error) {
    return error == null
        ? this
        : new RequestLimitException(
            String.valueOf(getMessage()),
            ResponseEncoder.encode(
                header.apiKey(), header.apiVersion(), header.correlationId(), error));
  }

  /** Returns a response with only a top-level error, or null if clients would not see one. */
  public @Nullable ApiMessage asTopLevelError(RequestHeader header) {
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
