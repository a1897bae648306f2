package dev.tidemark.quorum;

import dev.tidemark.api.cluster.AdvertisedFeatures;
import dev.tidemark.api.cluster.ApiVersionsHandler;
import dev.tidemark.api.controller.QuorumHandler;
import dev.tidemark.env.Connection;
import dev.tidemark.env.Shard;
import dev.tidemark.metrics.RequestMetrics;
import dev.tidemark.network.AccessRule;
import dev.tidemark.network.ClientConnection;
import dev.tidemark.network.ClientErrorLogLimiter;
import dev.tidemark.network.HandlerRegistry;
import org.apache.kafka.common.protocol.ApiKeys;
import org.apache.kafka.image.MetadataImage;

/** The Raft part of a controller listener, for tests that run no whole node. */
public final class QuorumListener {
  private QuorumListener() {}

  public static Connection.Acceptor acceptor(
      RaftMetadataLog log, Shard shard, String clusterId, int nodeId) {
    HandlerRegistry registry = new HandlerRegistry(null);
    registry.add(
        ApiKeys.API_VERSIONS,
        AccessRule.OPEN,
        new ApiVersionsHandler(
            registry,
            new AdvertisedFeatures(() -> MetadataImage.EMPTY)::newResponse,
            clusterId,
            nodeId));
    RaftMetadataLog.handled()
        .forEach(api -> registry.add(api, AccessRule.OPEN, new QuorumHandler(log)));
    RequestMetrics metrics = new RequestMetrics(shard.clock());
    ClientErrorLogLimiter errors = new ClientErrorLogLimiter(shard.clock(), shard.timers());
    return connection ->
        new ClientConnection(connection, shard, registry, metrics, errors, null, null);
  }
}
