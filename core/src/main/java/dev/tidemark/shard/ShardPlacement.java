package dev.tidemark.shard;

import org.apache.kafka.common.internals.Topic;

/**
 * Which of a broker's data shards owns a partition. Brokers compute this for each other, so the
 * function is part of the protocol between them and must not change.
 *
 * @param count the broker's number of data shards
 */
public record ShardPlacement(int count) {
  public static final int MAX_SHARDS = 64;
  public static final ShardPlacement SINGLE = new ShardPlacement(1);

  /** With fewer, each other shard would get at least half as many connections again. */
  private static final int MIN_SHARDS_TO_SPARE_FIRST = 4;

  public ShardPlacement {
    if (count < 1 || count > MAX_SHARDS) {
      throw new IllegalArgumentException(count + " data shards; expected 1 to " + MAX_SHARDS);
    }
  }

  /**
   * The index of the owning shard. It depends on the topic's name and not its id, because a
   * recreated topic reuses its directory names. Internal topics are on shard 0, with their
   * coordinators.
   */
  public int ownerOf(String topic, int partition) {
    return count == 1 || Topic.isInternal(topic)
        ? 0
        : Math.floorMod((long) topic.hashCode() + partition, count);
  }

  /**
   * The first of the shards that take connections. With enough shards, shard 0 takes none, since it
   * also runs the coordinators and the admin handlers. Other brokers do not depend on this.
   */
  public int firstWithConnections() {
    return count >= MIN_SHARDS_TO_SPARE_FIRST ? 1 : 0;
  }

  /** The number of shards that take connections, and share the limits on them. */
  public int countWithConnections() {
    return count - firstWithConnections();
  }

  /** The partitions of one shard. */
  public Share share(int index) {
    return new Share(this, index);
  }

  /** The partitions that the shard with this {@code index} owns. */
  public record Share(ShardPlacement placement, int index) {
    public static final Share ALL = SINGLE.share(0);

    public boolean owns(String topic, int partition) {
      return placement.ownerOf(topic, partition) == index;
    }
  }
}
