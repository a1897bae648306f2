package dev.tidemark.server.tls;

import org.apache.kafka.common.KafkaException;

/** A key store or trust store cannot be used. The message has the cause and the remedy. */
final class UnusableStoreException extends KafkaException {
  private static final long serialVersionUID = 1L;

  UnusableStoreException(String message) {
    super(message);
  }
}
