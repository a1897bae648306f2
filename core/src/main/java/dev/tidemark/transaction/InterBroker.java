package dev.tidemark.transaction;

import dev.tidemark.env.Dialer;
import dev.tidemark.env.Shard;
import dev.tidemark.metadata.MetadataView;
import java.util.function.LongSupplier;

/**
 * How this broker reaches the others from its data shard.
 *
 * @param brokerEpoch the epoch of this broker's registration
 * @param listener the name of the inter-broker listener
 */
public record InterBroker(
    int nodeId,
    LongSupplier brokerEpoch,
    Shard shard,
    MetadataView view,
    Dialer dialer,
    String listener) {}
