package dev.tidemark.node;

import dev.tidemark.api.CurrentLeaders;
import dev.tidemark.api.LeasedRegistry;
import dev.tidemark.api.access.ApiRule;
import dev.tidemark.api.admin.DeleteRecordsHandler;
import dev.tidemark.api.cluster.AdvertisedFeatures;
import dev.tidemark.api.cluster.ApiVersionsHandler;
import dev.tidemark.api.fetch.FetchHandler;
import dev.tidemark.api.fetch.FetchSessions;
import dev.tidemark.api.fetch.ListOffsetsHandler;
import dev.tidemark.api.fetch.OffsetForLeaderEpochHandler;
import dev.tidemark.api.produce.DescribeProducersHandler;
import dev.tidemark.api.produce.ProduceHandler;
import dev.tidemark.config.BrokerConfig;
import dev.tidemark.env.Shard;
import dev.tidemark.network.AccessRule;
import dev.tidemark.network.HandlerRegistry;
import dev.tidemark.partition.request.PartitionRouter;
import dev.tidemark.transaction.WriteVerifier;
import org.apache.kafka.common.protocol.ApiKeys;

/** Registers the APIs that each data shard serves for its own connections. */
final class RecordHandlers {
  private RecordHandlers() {}

  static void register(
      BrokerConfig config, DataShard data, String clusterId, WriteVerifier verifier) {
    HandlerRegistry registry = data.registry();
    PartitionRouter router = data.router();
    Shard shard = data.shard();
    registry
        .add(
            ApiKeys.API_VERSIONS,
            AccessRule.OPEN,
            new ApiVersionsHandler(
                registry,
                new AdvertisedFeatures(data.view()::image)::newResponse,
                clusterId,
                config.nodeId()))
        .add(
            ApiKeys.DESCRIBE_PRODUCERS,
            ApiRule.DESCRIBE_PRODUCERS,
            new DescribeProducersHandler(router));
    CurrentLeaders leaders = new CurrentLeaders(data.view(), config.nodeId());
    new LeasedRegistry(registry, data.lease())
        .produce(ApiRule.PRODUCE, new ProduceHandler(router, verifier, shard.timers(), leaders))
        .fetch(
            ApiRule.FETCH,
            new FetchHandler(
                router,
                new FetchSessions(
                    config.maxIncrementalFetchSessionCacheSlots(),
                    data.partitions().share(),
                    shard.clock(),
                    shard.randomness().fork("fetch-sessions")),
                config.fetchMaxBytes(),
                data.replication()::servesFollowersOn,
                leaders,
                registry::permissionsOf))
        .leaderRead(
            ApiKeys.LIST_OFFSETS, ApiRule.LIST_OFFSETS, new ListOffsetsHandler(router, shard))
        .leaderRead(
            ApiKeys.OFFSET_FOR_LEADER_EPOCH,
            ApiRule.OFFSET_FOR_LEADER_EPOCH,
            new OffsetForLeaderEpochHandler(router))
        .leaderWrite(
            ApiKeys.DELETE_RECORDS, ApiRule.DELETE_RECORDS, new DeleteRecordsHandler(router));
  }
}
