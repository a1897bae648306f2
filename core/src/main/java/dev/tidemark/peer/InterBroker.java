package dev.tidemark.peer;

import dev.tidemark.env.Dialer;
import dev.tidemark.env.Shard;
import dev.tidemark.metadata.MetadataView;
import java.util.function.LongSupplier;

/**
 * The ports through which a data shard reaches other brokers.
 *
 * @param brokerEpoch this broker's broker epoch
 * @param listener the name of the inter-broker listener
 */
public record InterBroker(
    int nodeId,
    LongSupplier brokerEpoch,
    Shard shard,
    MetadataView view,
    Dialer dialer,
    String listener) {}
