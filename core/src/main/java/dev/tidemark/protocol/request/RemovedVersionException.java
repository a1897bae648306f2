package dev.tidemark.protocol.request;

import org.apache.kafka.common.errors.UnsupportedVersionException;

/** A request has a version that Kafka served before 4.0 (KIP-896), so its client is too old. */
public final class RemovedVersionException extends UnsupportedVersionException {
  private static final long serialVersionUID = 1L;

  private final String clientId;

  RemovedVersionException(String message, String clientId) {
    super(message);
    this.clientId = clientId;
  }

  /** As the client has sent it; may be empty. */
  public String clientId() {
    return clientId;
  }
}
