package dev.tidemark.partition;

import dev.tidemark.protocol.ReadPointField;
import org.apache.kafka.common.IsolationLevel;
import org.apache.kafka.common.message.FetchRequestData;
import org.jspecify.annotations.Nullable;

/**
 * Who fetches, and what it can deal with.
 *
 * @param readCommitted it wants nothing of transactions that are open
 * @param version of its Fetch request
 * @param rack where it is, empty when it does not say
 * @param urgent whether it waits for particular records, as the client library does
 */
public record FetchReader(boolean readCommitted, short version, String rack, boolean urgent) {
  private static final short FIRST_VERSION_WITH_RACK = 11;
  private static final short FIRST_VERSION_WITH_TOPIC_ID = 13;

  public static FetchReader of(FetchRequestData request, short version, @Nullable String clientId) {
    return new FetchReader(
        request.isolationLevel() == IsolationLevel.READ_COMMITTED.id(),
        version,
        request.rackId(),
        ReadPointField.isImpliedBy(clientId));
  }

  boolean knowsTopicIds() {
    return version >= FIRST_VERSION_WITH_TOPIC_ID;
  }

  /**
   * Whether an error alone may not move it to the leader. librdkafka 2.0, which sends this version,
   * retries at its preferred read replica for five minutes unless the response names another.
   */
  boolean mayStayAtFollower() {
    return version == FIRST_VERSION_WITH_RACK && !rack.isEmpty();
  }

  /** Whether it may read from a follower, and be redirected to one (KIP-392). */
  boolean readsFollowers() {
    return version >= FIRST_VERSION_WITH_RACK;
  }
}
