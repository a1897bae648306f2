package dev.tidemark.protocol.request;

import org.apache.kafka.common.protocol.ApiKeys;

/**
 * How much of an API's request a shard handles in one event.
 *
 * @param sliceDepth how many levels of nested arrays hold independent entries, such as 2 for topics
 *     and their partitions; 0 if the request takes effect atomically
 * @param sliceEntries the most entries in a slice; a request with more is large
 * @param maxEntries the most array entries in a part that cannot be split
 */
record RequestShape(int sliceDepth, int sliceEntries, int maxEntries) {
  /**
   * Small, because a new topic takes the controller about 0.1 ms, and four times that before JIT
   * compilation.
   */
  private static final int CONFIGURED_PER_SLICE = 100;

  /**
   * Small, because each resource's configs are validated, and then applied to existing logs or
   * groups.
   */
  private static final int ALTERED_PER_SLICE = 100;

  /**
   * Large, so that an ordinary commit fits in one slice and stays atomic: each slice is one batch
   * in the offsets topic.
   */
  private static final int COMMITTED_PER_SLICE = 4_000;

  /** For lists of users, filters, listeners and configs. */
  private static final int DEFAULT_MAX_ENTRIES = 5_000;

  /** Low, because the controller derives keys for each credential. */
  private static final int CREDENTIALS = 2_000;

  /** Enough for a consumer that names each of 20,000 topics twice, and one partition of each. */
  private static final int PARTITIONS = 64_000;

  private RequestShape(int sliceDepth, int maxEntries) {
    this(sliceDepth, RequestSlices.MAX_ENTRIES, maxEntries);
  }

  static RequestShape of(ApiKeys api) {
    return switch (api) {
      case CREATE_TOPICS -> new RequestShape(1, CONFIGURED_PER_SLICE, PARTITIONS);
      case ALTER_CONFIGS, INCREMENTAL_ALTER_CONFIGS ->
          new RequestShape(1, ALTERED_PER_SLICE, DEFAULT_MAX_ENTRIES);
      case CREATE_PARTITIONS -> new RequestShape(1, PARTITIONS);
      case METADATA,
          FIND_COORDINATOR,
          DESCRIBE_GROUPS,
          CONSUMER_GROUP_DESCRIBE,
          SHARE_GROUP_DESCRIBE,
          STREAMS_GROUP_DESCRIBE,
          DELETE_GROUPS,
          DELETE_TOPICS,
          DESCRIBE_TRANSACTIONS,
          DESCRIBE_CONFIGS,
          ALTER_CLIENT_QUOTAS ->
          new RequestShape(1, DEFAULT_MAX_ENTRIES);
      case PRODUCE,
          LIST_OFFSETS,
          OFFSET_FOR_LEADER_EPOCH,
          DELETE_RECORDS,
          DESCRIBE_PRODUCERS,
          OFFSET_DELETE,
          ELECT_LEADERS,
          ALTER_PARTITION_REASSIGNMENTS,
          LIST_PARTITION_REASSIGNMENTS ->
          new RequestShape(2, DEFAULT_MAX_ENTRIES);
      case OFFSET_FETCH, ADD_PARTITIONS_TO_TXN, ALTER_REPLICA_LOG_DIRS ->
          new RequestShape(3, DEFAULT_MAX_ENTRIES);
      case OFFSET_COMMIT, TXN_OFFSET_COMMIT ->
          new RequestShape(2, COMMITTED_PER_SLICE, DEFAULT_MAX_ENTRIES);
      case CONSUMER_GROUP_HEARTBEAT,
          SHARE_GROUP_HEARTBEAT,
          STREAMS_GROUP_HEARTBEAT,
          SYNC_GROUP,
          LEAVE_GROUP,
          WRITE_TXN_MARKERS,
          DESCRIBE_TOPIC_PARTITIONS,
          DESCRIBE_LOG_DIRS ->
          new RequestShape(0, PARTITIONS);
      // A consumer may acknowledge each record of a batch separately, and a leader stores that.
      case SHARE_FETCH, SHARE_ACKNOWLEDGE, WRITE_SHARE_GROUP_STATE ->
          new RequestShape(0, RepeatedKeys.MAX_ENTRIES);
      // A broker names all partitions that it hosts. FetchHandler has a limit for consumers.
      case FETCH, ALTER_PARTITION, ASSIGN_REPLICAS_TO_DIRS ->
          new RequestShape(0, CountedReadable.MAX_FIELDS);
      // Not sliced: one slice's ACLs could allow what the next slice denies, or revoke the caller's
      // permission for the next slice.
      case CREATE_ACLS, DELETE_ACLS -> new RequestShape(0, LargeRequests.MAX_CHANGES);
      case ALTER_USER_SCRAM_CREDENTIALS -> new RequestShape(0, CREDENTIALS);
      default -> new RequestShape(0, DEFAULT_MAX_ENTRIES);
    };
  }

  /**
   * True for the APIs that brokers send to other nodes. Only the limit on fields applies to them,
   * so that replication is never blocked.
   */
  boolean isInterBroker() {
    return maxEntries == CountedReadable.MAX_FIELDS;
  }

  /** A request with more entries than this is rejected without being parsed. */
  int maxEntriesRead() {
    return Math.max(maxEntries, RepeatedKeys.MAX_ENTRIES);
  }
}
