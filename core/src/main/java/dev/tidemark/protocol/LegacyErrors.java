package dev.tidemark.protocol;

import org.apache.kafka.common.protocol.ApiKeys;
import org.apache.kafka.common.protocol.Errors;

/** Replaces error codes that are newer than a request's version with ones its client supports. */
public final class LegacyErrors {
  private static final short FIRST_FETCH_WITH_STORAGE_ERROR = 6;
  private static final short FIRST_METADATA_WITH_LISTENER_ERROR = 6;
  private static final short FIRST_INIT_WITH_PRODUCER_FENCED = 4;
  private static final short FIRST_OTHER_WITH_PRODUCER_FENCED = 2;

  private LegacyErrors() {}

  /** The error for a transaction coordinator's response of {@code version}. */
  public static Errors forTransaction(Errors error, ApiKeys api, short version) {
    short first =
        api == ApiKeys.INIT_PRODUCER_ID
            ? FIRST_INIT_WITH_PRODUCER_FENCED
            : FIRST_OTHER_WITH_PRODUCER_FENCED;
    return error == Errors.PRODUCER_FENCED && version < first
        ? Errors.INVALID_PRODUCER_EPOCH
        : error;
  }

  /** The error code of a partition in a Fetch response of {@code version}. */
  public static short forFetch(short code, short version) {
    return code == Errors.KAFKA_STORAGE_ERROR.code() && version < FIRST_FETCH_WITH_STORAGE_ERROR
        ? Errors.NOT_LEADER_OR_FOLLOWER.code()
        : code;
  }

  /**
   * The error that a Metadata response gives for a partition whose leader lacks the client's
   * listener.
   */
  public static Errors listenerNotFound(short version) {
    return version < FIRST_METADATA_WITH_LISTENER_ERROR
        ? Errors.LEADER_NOT_AVAILABLE
        : Errors.LISTENER_NOT_FOUND;
  }
}
