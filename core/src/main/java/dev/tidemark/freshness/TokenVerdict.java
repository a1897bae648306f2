package dev.tidemark.freshness;

/** What a replica's log shows about the record of a token. */
public enum TokenVerdict {
  VERIFIED("NONE", "The token's record is committed."),
  PENDING(
      "POSITION_PENDING",
      "The token's record is not committed yet, or read_committed stops before it at an open transaction. Retry the read."),
  LOST(
      "POSITION_LOST",
      "The token's record was lost in a failover; see 'tidemark lost-tail list'. Write it again, or continue with the current token."),
  LOST_FOR_NOW(
      "POSITION_LOST",
      "The leader lacks the token's record, but another failover may bring it back; see 'tidemark lost-tail list'. The next committed write makes the loss final."),
  EXPIRED(
      "POSITION_EXPIRED",
      "The token's offset was deleted or compacted, so it cannot be verified. Continue with the current token."),
  TOPIC_REPLACED(
      "TOPIC_REPLACED",
      "The token belongs to another topic, or to a deleted topic of the same name. Start a new session.");

  private final String error;
  private final String message;

  TokenVerdict(String error, String message) {
    this.error = error;
    this.message = message;
  }

  /** The error name that clients see. */
  public String error() {
    return error;
  }

  public String message() {
    return message;
  }

  /** Whether only an unclean election can change the verdict. */
  public boolean isFinal() {
    return this != PENDING && this != LOST_FOR_NOW;
  }
}
