package dev.tidemark.partition.request;

import dev.tidemark.protocol.field.PrivateField;
import dev.tidemark.protocol.field.PrivateName;
import dev.tidemark.protocol.field.ReadPointField;
import org.apache.kafka.common.IsolationLevel;
import org.apache.kafka.common.message.FetchRequestData;
import org.jspecify.annotations.Nullable;

/**
 * The consumer behind a fetch, and what it supports.
 *
 * @param readCommitted whether it reads only up to the last stable offset
 * @param version the version of its Fetch request
 * @param rack its rack; empty if it sent none
 * @param urgent whether it waits for particular records, as the client library does
 */
public record FetchReader(
    boolean readCommitted, short version, String rack, boolean urgent, Purpose purpose) {
  private static final short FIRST_VERSION_WITH_RACK = 11;
  private static final short FIRST_VERSION_WITH_TOPIC_ID = 13;

  /** What the reader wants of a log. */
  public enum Purpose {
    /** An application, which gets no empty batches. */
    RECORDS,
    /** A backup or a comparison, which gets the batches as they are stored. */
    BATCHES,
    /** The same, with their arrival times. */
    MIRROR
  }

  public static FetchReader of(FetchRequestData request, short version, @Nullable String clientId) {
    return new FetchReader(
        request.isolationLevel() == IsolationLevel.READ_COMMITTED.id(),
        version,
        request.rackId(),
        ReadPointField.isImpliedBy(clientId),
        PrivateField.ARRIVALS.isIn(request) ? Purpose.MIRROR : purposeOf(clientId));
  }

  private static Purpose purposeOf(@Nullable String clientId) {
    return clientId != null
            && (clientId.equals(PrivateName.COMMAND_CLIENT.text())
                || clientId.startsWith(PrivateName.LINK_CLIENT.text()))
        ? Purpose.BATCHES
        : Purpose.RECORDS;
  }

  /** kafka-python 2.0 and kafka-go return control records, and send versions 4 and 10. */
  boolean skipsMarkers() {
    return version >= FIRST_VERSION_WITH_RACK;
  }

  boolean knowsTopicIds() {
    return version >= FIRST_VERSION_WITH_TOPIC_ID;
  }

  /**
   * Whether the consumer may keep fetching from a follower after an error. librdkafka 2.0, which
   * sends Fetch version 11, retries at its preferred read replica for five minutes unless the
   * response names another replica.
   */
  boolean mayStayAtFollower() {
    return version == FIRST_VERSION_WITH_RACK && !rack.isEmpty();
  }

  /** Whether the consumer may read from a follower, and be redirected to one (KIP-392). */
  boolean readsFollowers() {
    return version >= FIRST_VERSION_WITH_RACK;
  }
}
