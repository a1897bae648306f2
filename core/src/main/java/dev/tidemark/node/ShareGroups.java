package dev.tidemark.node;

import dev.tidemark.api.CurrentLeaders;
import dev.tidemark.api.LeasedRegistry;
import dev.tidemark.api.access.ApiRule;
import dev.tidemark.api.group.ShareGroupHandlers;
import dev.tidemark.api.share.ShareFetchHandler;
import dev.tidemark.api.share.ShareSessions;
import dev.tidemark.config.AuthorizerConfigs;
import dev.tidemark.config.BrokerConfig;
import dev.tidemark.group.BackgroundStart;
import dev.tidemark.group.GroupCoordination;
import dev.tidemark.group.OffsetsPartitions;
import dev.tidemark.group.ShareCoordination;
import dev.tidemark.log.common.LogId;
import dev.tidemark.metadata.EffectiveConfigs;
import dev.tidemark.metadata.GroupConfigs;
import dev.tidemark.metadata.MetadataView;
import dev.tidemark.metadata.ShareDefaults;
import dev.tidemark.network.AccessRule;
import dev.tidemark.network.RequestHandler;
import dev.tidemark.peer.InterBroker;
import dev.tidemark.shard.ShardCalls;
import dev.tidemark.share.DeadLetterReaders;
import dev.tidemark.share.GroupShareState;
import dev.tidemark.share.SharePartitions;
import dev.tidemark.share.ShareServices;
import dev.tidemark.topic.AutoTopicCreation;
import java.util.List;
import java.util.function.Supplier;
import java.util.function.ToIntFunction;
import org.apache.kafka.common.acl.AclOperation;
import org.apache.kafka.common.protocol.ApiKeys;
import org.apache.kafka.common.protocol.Errors;
import org.jspecify.annotations.Nullable;

/**
 * Wires a broker's share groups and registers their handlers. Almost nothing exists until a share
 * group is used. Owned by shard 0.
 */
final class ShareGroups {
  private static final List<ApiKeys> STATE_WRITES =
      List.of(
          ApiKeys.INITIALIZE_SHARE_GROUP_STATE,
          ApiKeys.WRITE_SHARE_GROUP_STATE,
          ApiKeys.DELETE_SHARE_GROUP_STATE);
  private static final List<ApiKeys> STATE_READS =
      List.of(ApiKeys.READ_SHARE_GROUP_STATE, ApiKeys.READ_SHARE_GROUP_STATE_SUMMARY);

  private final BrokerConfig config;
  private final DataShard first;
  private final BackgroundStart<ShareServices> services;
  private @Nullable ShareFetchHandler fetches;

  ShareGroups(
      BrokerConfig config,
      DataShard first,
      OffsetsPartitions partitions,
      ToIntFunction<String> maxMessageBytes,
      Supplier<InterBroker> peers,
      Supplier<AutoTopicCreation> creation) {
    this.config = config;
    this.first = first;
    this.services =
        new BackgroundStart<>(
            first.shard(),
            () -> create(partitions, maxMessageBytes),
            created ->
                created.start(
                    peers.get(),
                    first.router(),
                    first.records(),
                    creation.get(),
                    new EffectiveConfigs(config.nodeId(), config.texts()),
                    new DeadLetterReaders(
                        AuthorizerConfigs.isEnabled(config),
                        config.get(AuthorizerConfigs.ALLOW_EVERYONE),
                        AuthorizerConfigs.superUsers(config))));
  }

  private ShareServices create(
      OffsetsPartitions partitions, ToIntFunction<String> maxMessageBytes) {
    GroupConfigs configs = GroupConfigs.of(config.texts());
    return new ShareServices(
        configs,
        ShareDefaults.of(config.texts()),
        first.view(),
        new ShareCoordination(
            partitions,
            first.view(),
            first.shard().inApplicationTime(),
            config.nodeId(),
            configs.shareCoordinator(),
            maxMessageBytes));
  }

  /** The limit on each data shard's share partitions. Sessions get the remaining quarter. */
  static long partitionBytes(BrokerConfig config, int shards) {
    return config.heap().shareBytes() / 4 * 3 / shards;
  }

  /** The services; a ShareFetch request has started them before any share partition needs them. */
  ShareServices services() {
    return services.get();
  }

  GroupCoordination.ShareState newGroupState(GroupCoordination groups) {
    return new GroupShareState(first.shard(), first.view(), groups, services);
  }

  void register(GroupCoordination groups) {
    ShareGroupHandlers handlers = new ShareGroupHandlers(groups, first.view());
    LeasedRegistry all = new LeasedRegistry(first.registry(), first.lease());
    all.after(groups::whenStarted)
        .coordinatorRead(
            ApiKeys.SHARE_GROUP_HEARTBEAT, ApiRule.SHARE_GROUP_HEARTBEAT, handlers::heartbeat)
        .coordinatorRead(
            ApiKeys.SHARE_GROUP_DESCRIBE, ApiRule.SHARE_GROUP_DESCRIBE, handlers::describe)
        .coordinatorRead(
            ApiKeys.DESCRIBE_SHARE_GROUP_OFFSETS,
            ApiRule.DESCRIBE_SHARE_GROUP_OFFSETS,
            handlers::describeOffsets)
        .coordinatorWrite(
            ApiKeys.ALTER_SHARE_GROUP_OFFSETS,
            ApiRule.ALTER_SHARE_GROUP_OFFSETS,
            handlers::alterOffsets)
        .coordinatorWrite(
            ApiKeys.DELETE_SHARE_GROUP_OFFSETS,
            ApiRule.DELETE_SHARE_GROUP_OFFSETS,
            handlers::deleteOffsets);
    LeasedRegistry started =
        all.after(services::whenStarted)
            .leaderRead(
                ApiKeys.SHARE_FETCH, ApiRule.SHARE_SESSION, request -> fetches().fetch(request))
            .leaderWrite(
                ApiKeys.SHARE_ACKNOWLEDGE,
                ApiRule.SHARE_SESSION,
                request -> fetches().acknowledge(request));
    AccessRule brokersOnly = AccessRule.cluster(AclOperation.CLUSTER_ACTION);
    RequestHandler state =
        request -> ShareGroupHandlers.handleState(request, services.get().coordination());
    STATE_WRITES.forEach(api -> started.coordinatorWrite(api, brokersOnly, state));
    STATE_READS.forEach(api -> started.coordinatorRead(api, brokersOnly, state));
  }

  private ShareFetchHandler fetches() {
    MetadataView view = first.view();
    ShareGroupHandlers.requireEnabled(view.image());
    if (services.isCancelled()) { // a coordinator's error is not defined for a share session
      throw Errors.SHARE_SESSION_NOT_FOUND.exception("The broker is shutting down");
    }
    if (fetches == null) {
      ShardCalls<SharePartitions> shards = first.shards().map(DataShard::sharePartitions);
      fetches =
          new ShareFetchHandler(
              shards,
              new ShareSessions(
                  shards,
                  view,
                  services.get()::settingsOf,
                  services.get().maxSessions(),
                  services.get().maxMembers(),
                  config.heap().shareBytes() / 4),
              view,
              services.get()::settingsOf,
              first.registry()::permissionsOf,
              new CurrentLeaders(view, config.nodeId()));
    }
    return fetches;
  }

  void wentOffline(LogId id) {
    ShareServices started = services.peek();
    if (started != null) {
      started.coordination().onOffline(id.topic(), id.partition());
    }
  }

  void stop() {
    services.stop();
    ShareServices started = services.peek();
    if (started != null) {
      started.stop();
    }
  }
}
