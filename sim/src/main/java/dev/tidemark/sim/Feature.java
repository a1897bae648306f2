package dev.tidemark.sim;

import java.util.Locale;

/** What a seed may turn on for a whole run. */
public enum Feature {
  /** The shipped timeouts, sizes and intervals, instead of drawn ones. */
  DEFAULTS,
  /** Each node and topic draws further configs of its own. */
  DRAWN_CONFIGS,
  SYNCS,
  QUORUM_COMMIT,
  BOUNDED_READS,
  /** A topic that suffers more than it promises to survive. */
  UNCLEAN_TOPIC,
  TRANSACTIONS,
  COMPACTED_TRANSACTIONS,
  /** Partitions forget transactional producers between their transactions. */
  EXPIRING_PRODUCERS,
  /** A compacted topic whose tombstones expire. */
  TOMBSTONES,
  /** A topic whose old segments are deleted by time or size. */
  RETENTION,
  COMPRESSION,
  SHARDS,
  SEPARATE_CONTROLLERS,
  /** Some brokers have two or three log directories. */
  LOG_DIRS,
  /** Every request is authorized, and ACLs deny one topic. */
  AUTHORIZER,
  CLIENT_QUOTAS,
  /** Leaders send consumers to a replica in their rack. */
  RACKS,
  /** A client sends admin requests of all kinds. */
  OPERATOR,
  /** Coordinators forget idle transactional ids. */
  EXPIRING_TRANSACTIONAL_IDS,
  THROTTLED_REPLICATION,

  /** Topics limit their batches, and their producers send invalid ones too. */
  INVALID_BATCHES,

  /**
   * Brokers have room for few producers and for small cleaner buffers; some producers write once.
   */
  SMALL_HEAP,

  /** A peer sends the controllers invalid requests. */
  MISCONFIGURED_BROKER;

  /** As in reports: lower case, with dashes. */
  public String word() {
    return name().toLowerCase(Locale.ROOT).replace('_', '-');
  }
}
