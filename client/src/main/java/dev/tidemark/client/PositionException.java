package dev.tidemark.client;

import java.util.Optional;
import org.apache.kafka.common.KafkaException;
import org.apache.kafka.common.TopicPartition;
import org.jspecify.annotations.Nullable;

/** The partition does not hold a token's record, or cannot prove that it does. */
public final class PositionException extends KafkaException {
  private static final long serialVersionUID = 1L;

  /** The verdict, named as in the HTTP API. */
  public enum Reason {
    /** A failover removed the record. See {@link PositionException#isFinal}. */
    POSITION_LOST("was lost in a failover. 'tidemark lost-tail list' shows the truncated records."),
    /**
     * Retention or compaction removed the record, so the token cannot be verified. The record may
     * well have been committed.
     */
    POSITION_EXPIRED("can no longer be verified, because it was deleted or compacted."),
    /**
     * The record was not committed, or was behind an open transaction, until the timeout. A retry
     * may succeed.
     */
    POSITION_PENDING(
        "is not committed yet, or with read_committed is behind an open transaction. Retry, and check the ISR and 'tidemark transaction list' if this persists."),
    /** The topic's id differs from the token's. */
    TOPIC_REPLACED(
        "belongs to another topic id: the topic was recreated, or the token is for another topic.");

    private final String explanation;

    Reason(String explanation) {
      this.explanation = explanation;
    }
  }

  private final Reason reason;
  private final boolean isFinal;
  // The tokens are stored as text, so that the exception stays serializable.
  private final @Nullable String token;
  private final String currentToken;

  PositionException(
      Reason reason,
      boolean isFinal,
      TopicPartition partition,
      long offset,
      @Nullable Token token,
      Token currentToken) {
    super(
        "%s (final=%s): the record at offset %d of %s %s To continue without it, use token %s"
            .formatted(reason, isFinal, offset, partition, reason.explanation, currentToken));
    this.reason = reason;
    this.isFinal = isFinal;
    this.token = token == null ? null : token.toString();
    this.currentToken = currentToken.toString();
  }

  /** Returns the verdict. */
  public Reason reason() {
    return reason;
  }

  /**
   * Returns false if the record may still appear: it is pending, or another failover may bring it
   * back. Only an unclean election can overturn a final verdict.
   */
  public boolean isFinal() {
    return isFinal;
  }

  /** Returns the rejected token, or empty if a write failed before it had one. */
  public Optional<Token> token() {
    return Optional.ofNullable(token).map(Token::parse);
  }

  /** Returns the token of the last committed record, for an application that accepts the loss. */
  public Token currentToken() {
    return Token.parse(currentToken);
  }
}
