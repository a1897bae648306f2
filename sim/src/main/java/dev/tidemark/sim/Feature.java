package dev.tidemark.sim;

import java.util.Locale;

/** A feature that a seed may enable for a whole run. */
public enum Feature {
  /** The default timeouts, sizes and intervals, instead of drawn ones. */
  DEFAULTS,
  /** Each node and topic draws additional configs. */
  DRAWN_CONFIGS,
  SYNCS,
  QUORUM_COMMIT,
  BOUNDED_READS,
  /** A topic whose configs do not protect it from the injected faults. */
  UNCLEAN_TOPIC,
  TRANSACTIONS,
  COMPACTED_TRANSACTIONS,
  /** The run ends with power outages under transactions on topics that do not sync. */
  UNSYNCED_TRANSACTIONS,
  /** A backup takes cuts throughout the run. */
  CUTS,
  /** The run ends with a restore during which nodes lose power. */
  RESTORE,
  /** The run ends with racing conditional appends, as of the schema registry. */
  CONDITIONAL_APPENDS,
  /** The run ends with one node that grows into a cluster, whose topics gain replicas. */
  GROWTH,
  /** The run ends with a tiered topic beside an untiered twin, and a store that fails. */
  TIERING,
  /** The run ends with the recovery from a lost quorum. */
  QUORUM_RECOVERY,
  /** The metadata log starts with voter addresses at which nothing listens. */
  MOVED_VOTERS,
  /** The run ends with a disk that is cloned, moved or replaced, or that returns after a move. */
  RETURNING_DISKS,
  /** The run ends with a cluster that is restored or formed again, twice. */
  REWOUND_CLUSTER,
  /** Partitions expire transactional producers between their transactions. */
  EXPIRING_PRODUCERS,
  /** A compacted topic whose tombstones expire. */
  TOMBSTONES,
  /** A topic whose old segments are deleted by time or size. */
  RETENTION,
  /** Records with old timestamps expire on time after moves and failovers. */
  BACKFILL,
  COMPRESSION,
  /** A drawn topic is reassigned, loses records to DeleteRecords, and changes its configs. */
  ALTERED_TOPICS,
  /** {@code __consumer_offsets} has short segments, and is compacted and reassigned. */
  COMPACTED_OFFSETS,
  /** DeleteRecords removes records of transactions, including open ones. */
  DELETED_TRANSACTIONS,
  /** The idempotent producers' batches all have the same size. */
  UNIFORM_BATCHES,
  SHARDS,
  SEPARATE_CONTROLLERS,
  /** Four or five brokers, so that a reassignment can add several replicas. */
  SPARE_BROKERS,
  /** Some brokers have two or three log directories. */
  LOG_DIRS,
  /** Every request is authorized, and ACLs deny one topic. */
  AUTHORIZER,
  CLIENT_QUOTAS,
  /** Leaders send consumers to a replica in their rack. */
  RACKS,
  /** A client sends admin requests of all kinds. */
  OPERATOR,
  /** Coordinators expire idle transactional ids. */
  EXPIRING_TRANSACTIONAL_IDS,
  THROTTLED_REPLICATION,
  /** Healing moves replicas, with a delay so short that many faults outlast it. */
  HEALING,

  /** Topics set limits on batches, and their producers also send invalid batches. */
  INVALID_BATCHES,

  /**
   * Brokers have a small heap, which limits producer state and cleaner buffers, and some producers
   * write only once.
   */
  SMALL_HEAP,

  /** A peer sends the controllers invalid requests. */
  MISCONFIGURED_BROKER,
  /** Share groups work through the main and the transactional topic, and some records fail. */
  SHARE_GROUPS,
  /** Members of a Streams group share the tasks of a topology. */
  STREAMS_GROUPS,
  /** A second cluster mirrors the topics, and takes one of them over in turns. */
  LINK;

  /** The name used in reports: lower case, with dashes. */
  public String word() {
    return name().toLowerCase(Locale.ROOT).replace('_', '-');
  }
}
