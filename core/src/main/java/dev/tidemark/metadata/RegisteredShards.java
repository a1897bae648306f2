package dev.tidemark.metadata;

import dev.tidemark.protocol.field.PrivateName;
import dev.tidemark.shard.ShardPlacement;
import org.apache.kafka.common.message.BrokerRegistrationRequestData;
import org.apache.kafka.metadata.BrokerRegistration;
import org.apache.kafka.metadata.VersionRange;
import org.jspecify.annotations.Nullable;

/**
 * A broker's number of data shards, stored with its registration so that followers can fetch from
 * each shard. It is stored as a feature range because snapshots drop unknown tagged fields.
 */
public final class RegisteredShards {
  private static final String FEATURE = PrivateName.DATA_SHARDS.text();

  private RegisteredShards() {}

  public static void put(BrokerRegistrationRequestData request, int count) {
    if (count > 1) {
      request
          .features()
          .add(
              new BrokerRegistrationRequestData.Feature()
                  .setName(FEATURE)
                  .setMaxSupportedVersion((short) count));
    }
  }

  /** The broker's shards; a single shard if the broker is unknown or registered no count. */
  public static ShardPlacement of(@Nullable BrokerRegistration broker) {
    VersionRange range = broker == null ? null : broker.supportedFeatures().get(FEATURE);
    return range == null || range.max() < 1 || range.max() > ShardPlacement.MAX_SHARDS
        ? ShardPlacement.SINGLE
        : new ShardPlacement(range.max());
  }
}
