package dev.tidemark.protocol;

import org.apache.kafka.common.errors.InvalidRequestException;

/** A request whose error response would be too costly as well, so its connection is closed. */
public final class RequestLimitException extends InvalidRequestException {
  private static final long serialVersionUID = 1L;

  RequestLimitException(String message) {
    super(message);
  }
}
