package dev.tidemark.controller;

import dev.tidemark.controller.broker.BrokerRemoval;
import dev.tidemark.controller.broker.DirectoryAssignment;
import dev.tidemark.controller.broker.IsrAlteration;
import dev.tidemark.controller.broker.ProducerIdBlocks;
import dev.tidemark.controller.broker.TierAlteration;
import dev.tidemark.controller.config.AclChanges;
import dev.tidemark.controller.config.ConfigAlteration;
import dev.tidemark.controller.config.ConfigEffects;
import dev.tidemark.controller.config.ControllerConfig;
import dev.tidemark.controller.config.FeatureUpdate;
import dev.tidemark.controller.config.QuotaAlteration;
import dev.tidemark.controller.config.ScramAlteration;
import dev.tidemark.controller.decision.Decision;
import dev.tidemark.controller.election.ElectionContext;
import dev.tidemark.controller.election.LateReports;
import dev.tidemark.controller.election.LeadershipHandovers;
import dev.tidemark.controller.election.MinIsrChanges;
import dev.tidemark.controller.election.PartitionIndex;
import dev.tidemark.controller.election.PartitionKey;
import dev.tidemark.controller.election.PartitionPolicy;
import dev.tidemark.controller.election.ReplicaReports;
import dev.tidemark.controller.liveness.BrokerLiveness;
import dev.tidemark.controller.liveness.BrokerProbe;
import dev.tidemark.controller.liveness.RecentRemovals;
import dev.tidemark.controller.loop.AdminOperation;
import dev.tidemark.controller.loop.AdminOperation.Kind;
import dev.tidemark.controller.loop.DecisionLoop;
import dev.tidemark.controller.member.Admission;
import dev.tidemark.controller.member.AdmissionRequest;
import dev.tidemark.controller.member.MemberControl;
import dev.tidemark.controller.topic.OngoingReassignments;
import dev.tidemark.controller.topic.PartitionAddition;
import dev.tidemark.controller.topic.PartitionReassignment;
import dev.tidemark.controller.topic.TopicCreation;
import dev.tidemark.controller.topic.TopicDeletion;
import dev.tidemark.controller.topic.TopicNames;
import dev.tidemark.controller.topic.TopicPlacement;
import dev.tidemark.env.Background;
import dev.tidemark.env.Dialer;
import dev.tidemark.env.Reply;
import dev.tidemark.env.Shard;
import dev.tidemark.metadata.BrokerControlConfig;
import dev.tidemark.metadata.ConfigRules;
import dev.tidemark.metadata.EffectiveConfigs;
import dev.tidemark.metadata.MetadataBootstrap;
import dev.tidemark.metadata.MetadataView;
import dev.tidemark.quorum.Leadership;
import dev.tidemark.quorum.MetadataLog;
import dev.tidemark.quorum.QuorumNodeConfig;
import dev.tidemark.quorum.QuorumState;
import dev.tidemark.quorum.RaftMetadataLog;
import java.io.IOException;
import java.util.List;
import java.util.Set;
import java.util.function.Consumer;
import java.util.function.Function;
import org.apache.kafka.common.Uuid;
import org.apache.kafka.common.acl.AclBindingFilter;
import org.apache.kafka.common.message.AlterClientQuotasRequestData;
import org.apache.kafka.common.message.AlterClientQuotasResponseData;
import org.apache.kafka.common.message.AlterConfigsRequestData;
import org.apache.kafka.common.message.AlterConfigsResponseData;
import org.apache.kafka.common.message.AlterPartitionReassignmentsRequestData;
import org.apache.kafka.common.message.AlterPartitionReassignmentsResponseData;
import org.apache.kafka.common.message.AlterPartitionRequestData;
import org.apache.kafka.common.message.AlterPartitionResponseData;
import org.apache.kafka.common.message.AlterUserScramCredentialsRequestData;
import org.apache.kafka.common.message.AlterUserScramCredentialsResponseData;
import org.apache.kafka.common.message.AssignReplicasToDirsRequestData;
import org.apache.kafka.common.message.AssignReplicasToDirsResponseData;
import org.apache.kafka.common.message.BrokerHeartbeatRequestData;
import org.apache.kafka.common.message.BrokerHeartbeatResponseData;
import org.apache.kafka.common.message.BrokerRegistrationRequestData;
import org.apache.kafka.common.message.CreateAclsRequestData;
import org.apache.kafka.common.message.CreateAclsResponseData;
import org.apache.kafka.common.message.CreatePartitionsRequestData;
import org.apache.kafka.common.message.CreatePartitionsResponseData;
import org.apache.kafka.common.message.CreateTopicsRequestData;
import org.apache.kafka.common.message.CreateTopicsResponseData;
import org.apache.kafka.common.message.DeleteAclsResponseData;
import org.apache.kafka.common.message.DeleteTopicsRequestData;
import org.apache.kafka.common.message.DeleteTopicsResponseData;
import org.apache.kafka.common.message.ElectLeadersRequestData;
import org.apache.kafka.common.message.ElectLeadersResponseData;
import org.apache.kafka.common.message.IncrementalAlterConfigsRequestData;
import org.apache.kafka.common.message.IncrementalAlterConfigsResponseData;
import org.apache.kafka.common.message.ListPartitionReassignmentsRequestData;
import org.apache.kafka.common.message.ListPartitionReassignmentsResponseData;
import org.apache.kafka.common.message.UpdateFeaturesRequestData;
import org.apache.kafka.common.message.UpdateFeaturesResponseData;
import org.apache.kafka.image.MetadataDelta;
import org.apache.kafka.image.MetadataImage;
import org.apache.kafka.server.common.ApiMessageAndVersion;
import org.apache.kafka.server.common.ProducerIdsBlock;
import org.jspecify.annotations.Nullable;

/**
 * The controller: turns requests into changes of the cluster metadata. Owned by the control shard,
 * where every method runs. A reply is called on the control shard after its records are durable and
 * handed to the data shard, so a task that the reply submits to the data shard sees them.
 */
public final class Controller {
  private final MetadataLog log;
  private final MetadataView view;
  private final ControllerConfig config;
  private final Shard data;
  private final DecisionLoop loop;
  private final ElectionContext context;
  private final ClusterControl clusterControl;
  private final LeaderBalance balance;
  private final MoveCleanup moveCleanup;
  private final ElectionAlarms alarms;
  private final TopicNames names = new TopicNames();
  private final TopicPlacement placement;
  private final DelayedTopicCreations topicCreations;
  private final TopicDeletion topicDeletion;
  private final PartitionAddition partitionAddition;
  private final ConfigAlteration configAlteration;
  private final ConfigEffects configEffects;
  private final DelayedElectLeaders delayedElections;
  private final ProducerIdBlocks producerIds;
  private final Shard control;
  private Consumer<Leadership> leaderListener = current -> {};
  private List<ApiMessageAndVersion> bootstrapRecords = List.of();
  private @Nullable Throwable bootstrapFailure;
  private @Nullable MemberControl members;
  private Runnable commitListener = () -> {};

  public Controller(
      MetadataLog log,
      MetadataView view,
      Shard control,
      Shard data,
      ControllerConfig config,
      BrokerControlConfig brokerConfig,
      BrokerProbe probe) {
    this.log = log;
    this.view = view;
    this.config = config;
    this.data = data;
    this.control = control;
    EffectiveConfigs configs = new EffectiveConfigs(config.nodeId(), config.properties());
    RecentRemovals removals = new RecentRemovals(brokerConfig, control.clock());
    this.loop = new DecisionLoop(log, removals, control.clock(), new LoopListener());
    this.context =
        new ElectionContext(
            new PartitionPolicy(configs),
            new PartitionIndex(),
            new BrokerLiveness(brokerConfig, removals),
            new LeadershipHandovers(),
            new MinIsrChanges(),
            new ReplicaReports(),
            new LateReports(control.timers(), this::retryElection),
            config.batchPartitions());
    this.alarms = new ElectionAlarms(loop, context, control.timers());
    this.clusterControl =
        new ClusterControl(
            config.nodeId(),
            loop,
            context,
            brokerConfig,
            probe,
            () -> log.state().logEndOffset(),
            control);
    this.balance = new LeaderBalance(loop, context, brokerConfig, control.timers());
    this.moveCleanup = new MoveCleanup(loop, context, control.timers());
    this.delayedElections = new DelayedElectLeaders(control.timers());
    this.placement = new TopicPlacement(control.randomness().fork("placement"), config);
    TopicCreation creation =
        new TopicCreation(control.randomness().fork("topic-ids"), names, placement, configs);
    this.topicCreations =
        new DelayedTopicCreations(loop, creation, removals, context.liveness(), control);
    this.topicDeletion = new TopicDeletion(config.deleteTopicEnable());
    this.partitionAddition = new PartitionAddition(placement);
    this.configAlteration =
        new ConfigAlteration(new ConfigRules(config.properties()), context.policy());
    this.configEffects = new ConfigEffects(context);
    this.producerIds =
        new ProducerIdBlocks(
            brokerConfig.clusterId(), control.clock(), control.randomness().fork("producer-ids"));
  }

  /**
   * Sets the listener for changes of the active controller, called on the control shard. Call
   * before {@link #start}.
   */
  public void onLeaderChange(Consumer<Leadership> listener) {
    leaderListener = listener;
  }

  /**
   * Sets an action to run after each commit and before the data shard sees it, also on a standby.
   * Call before {@link #start}.
   */
  public void onCommit(Runnable listener) {
    commitListener = listener;
  }

  /** Lets nodes join through this controller. Call before {@link #start}. */
  public void manageMembers(RaftMetadataLog raft, QuorumNodeConfig quorum, Dialer dialer) {
    members = new MemberControl(loop, raft, quorum, config.properties(), control, dialer);
  }

  /** Ends the voter checks. Call before the log closes. */
  public void stopManagingMembers() {
    if (members != null) {
      members.stop();
      members = null;
    }
  }

  /** Gives an empty node its node id. */
  public void admit(AdmissionRequest request, Reply<Admission> reply) {
    if (members == null) {
      reply.fail(DecisionLoop.notActive());
    } else {
      members.admit(request, reply);
    }
  }

  /** Adds to the bootstrap records of a new cluster. Call before {@link #start}. */
  public void bootstrapWith(List<ApiMessageAndVersion> records) {
    bootstrapRecords = List.copyOf(records);
  }

  /**
   * Joins the quorum, replays the metadata log and publishes the resulting image to the data shard.
   * Requests fail with NOT_CONTROLLER unless this node is the active controller. A single voter
   * becomes active before this method returns.
   *
   * @throws IOException also if the bootstrap records of a new log cannot be written
   */
  public void start() throws IOException {
    loop.start();
    Throwable failure = bootstrapFailure;
    if (failure != null) {
      throw new IOException("Failed to write the bootstrap metadata records", failure);
    }
  }

  /** Writes the bootstrap records, unless the log already has a metadata.version. */
  private void bootstrap() {
    if (loop.image().features().metadataVersion().isPresent()) {
      return;
    }
    loop.decide(
        current ->
            new Decision<>(MetadataBootstrap.records(config.properties(), bootstrapRecords), true),
        Reply.of(
            done -> {},
            cause -> {
              bootstrapFailure = cause;
              log.resign();
            }));
  }

  /**
   * Registers a new incarnation of a broker (KIP-631), fenced until its heartbeats show that it has
   * caught up. The broker of a standalone node is unfenced at once; unless it shut down cleanly,
   * its partitions start a new leader epoch. The reply is the broker epoch. Fails with Kafka's
   * exceptions for DUPLICATE_BROKER_REGISTRATION, INCONSISTENT_CLUSTER_ID, INVALID_REGISTRATION and
   * UNSUPPORTED_VERSION, and with FENCED_INSTANCE_ID for a copy of a running broker's disk.
   */
  public void registerBroker(BrokerRegistrationRequestData request, Reply<Long> reply) {
    clusterControl.register(request, reply);
  }

  /**
   * Handles a BrokerHeartbeat (KIP-631). The response is sent once a record appended after this
   * call has committed. It grants a lease only if it has no error and says that the broker is
   * unfenced. Fails with Kafka's exceptions for BROKER_ID_NOT_REGISTERED, STALE_BROKER_EPOCH and
   * NOT_CONTROLLER, and with OFFSET_NOT_AVAILABLE while the broker may not know that it has lost a
   * leadership.
   *
   * <p>The controller relies on three promises of the broker: it leads no partition while it sends
   * {@code wantFence}, it has applied all metadata up to the reported offset, and it serves nothing
   * from the log directories that it reports as offline.
   */
  public void heartbeat(
      BrokerHeartbeatRequestData request, Reply<BrokerHeartbeatResponseData> reply) {
    clusterControl.heartbeat(request, reply);
  }

  /** Probes a broker whose heartbeat connection has closed, and fences it if it is dead. */
  public void onConnectionLost(int brokerId, long brokerEpoch) {
    clusterControl.onConnectionLost(brokerId, brokerEpoch);
  }

  /** Unregisters a broker. The reply is its id; fails with BROKER_ID_NOT_REGISTERED. */
  public void unregisterBroker(int brokerId, Reply<Integer> reply) {
    decideForClient(
        Kind.UNSHARED, current -> BrokerRemoval.decide(current, context, brokerId), reply);
  }

  /** Applies the ISR changes that a leader proposes (KIP-497); fails with STALE_BROKER_EPOCH. */
  public void alterPartition(
      AlterPartitionRequestData request, Reply<AlterPartitionResponseData> reply) {
    loop.decideForBroker(
        request.brokerId(),
        current ->
            TierAlteration.isRequested(request)
                ? TierAlteration.decide(current, request)
                : IsrAlteration.decide(current, context, request),
        reply);
  }

  /** Records the log directories of a broker's replicas; fails with STALE_BROKER_EPOCH. */
  public void assignReplicasToDirs(
      AssignReplicasToDirsRequestData request, Reply<AssignReplicasToDirsResponseData> reply) {
    loop.decideForBroker(
        request.brokerId(),
        current -> DirectoryAssignment.decide(current, context, request),
        reply);
  }

  /** Creates topics. Waits while a broker may still serve a deleted topic with one of the names. */
  public void createTopics(CreateTopicsRequestData request, Reply<CreateTopicsResponseData> reply) {
    topicCreations.create(request, reply);
  }

  public void deleteTopics(DeleteTopicsRequestData request, Reply<DeleteTopicsResponseData> reply) {
    decideForClient(Kind.DELETE_TOPICS, current -> topicDeletion.decide(current, request), reply);
  }

  public void createPartitions(
      CreatePartitionsRequestData request, Reply<CreatePartitionsResponseData> reply) {
    decideForClient(
        Kind.CREATE_PARTITIONS, current -> partitionAddition.decide(current, request), reply);
  }

  public void incrementalAlterConfigs(
      IncrementalAlterConfigsRequestData request,
      Reply<IncrementalAlterConfigsResponseData> reply) {
    decideConfigs(current -> configAlteration.decide(current, request), reply);
  }

  public void alterConfigs(AlterConfigsRequestData request, Reply<AlterConfigsResponseData> reply) {
    decideConfigs(current -> configAlteration.decide(current, request), reply);
  }

  /**
   * Finalizes new feature levels.
   *
   * @param version the request version
   */
  public void updateFeatures(
      UpdateFeaturesRequestData request, short version, Reply<UpdateFeaturesResponseData> reply) {
    decideForClient(
        Kind.UNSHARED, current -> FeatureUpdate.decide(current, request, version), reply);
  }

  /** Elects leaders. Responds once the partitions have leaders or the request times out. */
  public void electLeaders(ElectLeadersRequestData request, Reply<ElectLeadersResponseData> reply) {
    loop.decideForClient(
        new AdminOperation<>(
            ClientReply.clientOf(reply),
            Kind.UNSHARED,
            current -> LeaderElection.decide(current, context, request),
            Reply.of(
                outcome -> delayedElections.await(outcome, request.timeoutMs(), reply),
                reply::fail)));
  }

  public void alterPartitionReassignments(
      AlterPartitionReassignmentsRequestData request,
      Reply<AlterPartitionReassignmentsResponseData> reply) {
    decideForClient(
        Kind.UNSHARED,
        current -> PartitionReassignment.decide(current, context, placement, request),
        reply);
  }

  /** Lists the ongoing reassignments, as committed. */
  public void listPartitionReassignments(
      ListPartitionReassignmentsRequestData request,
      Reply<ListPartitionReassignmentsResponseData> reply) {
    decideForClient(
        Kind.UNSHARED,
        current -> new Decision<>(List.of(), OngoingReassignments.list(current, request)),
        reply);
  }

  public void createAcls(CreateAclsRequestData request, Reply<CreateAclsResponseData> reply) {
    decideForClient(
        Kind.CREATE_ACLS,
        current -> AclChanges.create(current, request, control.randomness()),
        reply);
  }

  public void deleteAcls(List<AclBindingFilter> filters, Reply<DeleteAclsResponseData> reply) {
    decideForClient(Kind.DELETE_ACLS, current -> AclChanges.delete(current, filters), reply);
  }

  public void alterUserScramCredentials(
      AlterUserScramCredentialsRequestData request,
      Reply<AlterUserScramCredentialsResponseData> reply) {
    decideForClient(Kind.CREDENTIALS, current -> ScramAlteration.decide(current, request), reply);
  }

  public void alterClientQuotas(
      AlterClientQuotasRequestData request, Reply<AlterClientQuotasResponseData> reply) {
    decideForClient(Kind.QUOTAS, current -> QuotaAlteration.decide(current, request), reply);
  }

  /** Reserves producer ids that no other broker hands out. */
  public void allocateProducerIds(int brokerId, long brokerEpoch, Reply<ProducerIdsBlock> reply) {
    loop.decideForBroker(
        brokerId, current -> producerIds.decide(current, brokerId, brokerEpoch), reply);
  }

  private void retryElection(PartitionKey key) {
    if (loop.isActive()) {
      context.handovers().ready().add(key);
      clusterControl.electReady();
    }
  }

  private <T> void decideForClient(
      Kind kind, Function<MetadataImage, Decision<T>> decider, Reply<T> reply) {
    loop.decideForClient(new AdminOperation<>(ClientReply.clientOf(reply), kind, decider, reply));
  }

  private <T> void decideConfigs(Function<MetadataImage, Decision<T>> decider, Reply<T> reply) {
    decideForClient(Kind.CONFIGS, current -> withEffects(current, decider), reply);
  }

  private <T> Decision<T> withEffects(
      MetadataImage image, Function<MetadataImage, Decision<T>> decider) {
    return configEffects.with(image, decider.apply(image), later -> withEffects(later, decider));
  }

  /** The metadata as of the last batch that has committed here. May be read on any thread. */
  public MetadataImage image() {
    return loop.image();
  }

  /** The number of unclean elections on this controller. May be read on any thread. */
  public long uncleanElections() {
    return alarms.uncleanElections();
  }

  List<String> loggedOffline() {
    return alarms.logged();
  }

  /** The state for DescribeQuorum. */
  public QuorumState quorumState() {
    return log.state();
  }

  /** Updates the state that is derived from the metadata. */
  private final class LoopListener implements DecisionLoop.Listener {
    @Override
    public void logInBackground(Runnable logging) {
      Background.Work<Boolean> work =
          () -> {
            logging.run();
            return true;
          };
      control.background().run("metadata-lines", work, Reply.whenDone(failure -> {}));
    }

    @Override
    public void onAppend() {
      clusterControl.onAppend();
    }

    @Override
    public void onAdminTurn() {
      names.startBatch();
      placement.startDecision();
    }

    @Override
    public void runLater(Runnable action) {
      control.execute(action);
    }

    @Override
    public void onCommitted(MetadataDelta delta, MetadataImage image) {
      names.onMetadataUpdate(delta);
      placement.onMetadataUpdate(delta);
      context.index().onMetadataUpdate(delta);
      context.lateReports().retain(context.index().leaderless());
      if (loop.isActive()) {
        clusterControl.recordSuccessors(delta);
        context.handovers().onMetadataUpdate(delta, image, context.liveness()::isLocal);
      }
      commitListener.run();
      data.execute(() -> view.publish(delta, image));
      if (members != null) {
        members.scheduleCheck();
      }
      if (loop.isActive()) {
        context.minIsrChanges().onMetadataUpdate(delta, image);
        delayedElections.onMetadataUpdate(delta);
        clusterControl.onCommitted(delta);
        alarms.onCommitted(delta);
        moveCleanup.onCommitted(delta);
        balance.onCommitted();
      }
    }

    @Override
    public void onAppendFailed() {
      clusterControl.onAppendFailed();
    }

    @Override
    public void onInterrupted() {
      clusterControl.onInterrupted();
    }

    @Override
    public void onReplayed() {
      Set<Uuid> deleted = loop.replayedDeletions();
      data.execute(() -> view.setDeletedBefore(deleted));
    }

    @Override
    public void onActive() {
      if (members != null) {
        members.scheduleCheck();
      }
      bootstrap();
      clusterControl.onActive();
      moveCleanup.schedule();
      balance.onCommitted();
    }

    @Override
    public void onResigned() {
      if (members != null) {
        members.stop();
      }
      clusterControl.onResigned();
      delayedElections.onResigned();
    }

    @Override
    public void onLeadership(Leadership current) {
      leaderListener.accept(current);
    }

    @Override
    public void onLateReplay() {
      control.execute(loop::endReplay);
    }
  }
}
