package dev.tidemark.controller;

import dev.tidemark.controller.broker.BrokerIncarnation;
import dev.tidemark.controller.broker.RegistrationDecision;
import dev.tidemark.controller.config.ControllerConfig;
import dev.tidemark.controller.election.MetadataDraft;
import dev.tidemark.controller.election.ReplicaReportsField;
import dev.tidemark.controller.liveness.BrokerProbe;
import dev.tidemark.log.epoch.EpochStart;
import dev.tidemark.metadata.BrokerControlConfig;
import dev.tidemark.metadata.MetadataListener;
import dev.tidemark.metadata.MetadataView;
import dev.tidemark.metadata.ReplicaReport;
import dev.tidemark.protocol.AdminRequests;
import dev.tidemark.protocol.field.SyncedTopicsField;
import dev.tidemark.virtual.FakeShard;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.OptionalInt;
import java.util.Set;
import java.util.TreeMap;
import java.util.function.Consumer;
import org.apache.kafka.common.Uuid;
import org.apache.kafka.common.config.ConfigResource;
import org.apache.kafka.common.message.AlterPartitionRequestData;
import org.apache.kafka.common.message.AlterPartitionRequestData.BrokerState;
import org.apache.kafka.common.message.AlterPartitionResponseData;
import org.apache.kafka.common.message.BrokerHeartbeatRequestData;
import org.apache.kafka.common.message.BrokerHeartbeatResponseData;
import org.apache.kafka.common.message.BrokerRegistrationRequestData;
import org.apache.kafka.common.message.CreateTopicsResponseData;
import org.apache.kafka.common.message.IncrementalAlterConfigsResponseData;
import org.apache.kafka.common.protocol.Errors;
import org.apache.kafka.image.TopicImage;
import org.apache.kafka.metadata.BrokerRegistration;
import org.apache.kafka.metadata.LeaderRecoveryState;
import org.apache.kafka.metadata.PartitionRegistration;
import org.apache.kafka.metadata.Replicas;

/** A controller in virtual time, with brokers whose requests the test sends. */
final class ControlledCluster {
  static final BrokerControlConfig DEFAULTS =
      new BrokerControlConfig("", 9_000, 9_000, true, true, 300_000, false);
  static final BrokerControlConfig STANDALONE =
      new BrokerControlConfig("", 9_000, 9_000, true, true, 300_000, true);
  static final String CLUSTER_ID = "the-cluster";
  static final long SESSION_MS = 9_000;
  static final int NO_LEADER = -1;

  final FakeShard control = new FakeShard();
  final FakeShard data = new FakeShard();
  final FakeMetadataLog log = new FakeMetadataLog();
  private final List<MetadataListener> listeners = new ArrayList<>();

  /** The view of the current controller's process. */
  MetadataView view;

  final Map<Integer, Long> epochs = new TreeMap<>();
  final List<PendingProbe> probes = new ArrayList<>();
  final Map<Integer, String> racks = new TreeMap<>();
  Controller controller;
  private int runs;
  private int batchPartitions = MetadataDraft.MAX_CHANGES;

  /** A probe that the controller has started and the test completes. */
  record PendingProbe(int brokerId, Consumer<BrokerProbe.Outcome> whenDone) {}

  ControlledCluster() {
    controller = newController(DEFAULTS);
    start();
  }

  /** Creates a cluster in which brokers 1 to {@code brokers} are alive. */
  static ControlledCluster of(int brokers) {
    ControlledCluster cluster = new ControlledCluster();
    for (int id = 1; id <= brokers; id++) {
      cluster.join(id);
    }
    return cluster;
  }

  /** Fails over to a new controller, whose only state is the metadata log. */
  void failOver() {
    control.reseed();
    controller = newController(DEFAULTS);
    start();
  }

  void failOver(BrokerControlConfig settings) {
    control.reseed();
    controller = newController(settings);
    start();
  }

  /** Sets {@code tidemark.controller.batch.partitions} from the next failover on. */
  void setBatchPartitions(int partitions) {
    batchPartitions = partitions;
  }

  /** Adds a listener to the views of this controller and all later ones. */
  void addListener(MetadataListener listener) {
    listeners.add(listener);
    view.addListener(listener);
  }

  private Controller newController(BrokerControlConfig settings) {
    view = new MetadataView();
    listeners.forEach(view::addListener);
    return new Controller(
        log,
        view,
        control,
        data,
        new ControllerConfig(9, 1, OptionalInt.empty(), true, batchPartitions, Map.of()),
        new BrokerControlConfig(
            CLUSTER_ID,
            settings.sessionTimeoutMs(),
            settings.maxSessionTimeoutMs(),
            settings.fastFencing(),
            settings.autoRebalance(),
            settings.rebalanceIntervalMs(),
            settings.standalone()),
        (broker, whenDone) -> probes.add(new PendingProbe(broker.id(), whenDone)));
  }

  private void start() {
    try {
      controller.start();
    } catch (java.io.IOException e) {
      throw new AssertionError(e);
    }
    data.runAll();
  }

  static Uuid directoryId(int brokerId) {
    return new Uuid(1_000 + brokerId, 1);
  }

  /** The registration of broker {@code id} with one log directory, after an unclean shutdown. */
  BrokerRegistrationRequestData registration(int id) {
    BrokerRegistrationRequestData request =
        RegistrationDecision.request(
                new BrokerIncarnation(
                    id,
                    new Uuid(id, ++runs),
                    List.of(
                        new BrokerIncarnation.Listener("PLAINTEXT", "host" + id, 9092, (short) 0)),
                    java.util.Optional.ofNullable(racks.get(id)),
                    List.of(directoryId(id))),
                -1)
            .setClusterId(CLUSTER_ID);
    return request;
  }

  BrokerRegistrationRequestData registrationAfterCleanShutdown(int id) {
    return registration(id).setPreviousBrokerEpoch(epochs.getOrDefault(id, -1L));
  }

  CapturedReply<Long> register(BrokerRegistrationRequestData request) {
    CapturedReply<Long> answer = new CapturedReply<>();
    controller.registerBroker(request, answer);
    data.runAll();
    if (answer.result != null) {
      epochs.put(request.brokerId(), answer.result);
    }
    return answer;
  }

  /** Kills a broker, and registers it on a disk that may lack any of its records. */
  CapturedReply<Long> restartUncleanly(int id) {
    controller.onConnectionLost(id, epochs.getOrDefault(id, -1L));
    return register(registration(id));
  }

  /** Registers and unfences a broker. */
  void join(int id) {
    register(registrationAfterCleanShutdown(id)).get();
    sendHeartbeat(id);
  }

  long lastOffset() {
    return log.state().logEndOffset() - 1;
  }

  BrokerHeartbeatRequestData heartbeat(int id) {
    return new BrokerHeartbeatRequestData()
        .setBrokerId(id)
        .setBrokerEpoch(epochs.getOrDefault(id, -1L))
        .setCurrentMetadataOffset(lastOffset());
  }

  CapturedReply<BrokerHeartbeatResponseData> send(BrokerHeartbeatRequestData request) {
    CapturedReply<BrokerHeartbeatResponseData> answer = new CapturedReply<>();
    controller.heartbeat(request, answer);
    data.runAll();
    return answer;
  }

  /** Sends the heartbeat of a broker that has applied all metadata, and returns the response. */
  BrokerHeartbeatResponseData sendHeartbeat(int id) {
    return roundTrip(heartbeat(id));
  }

  /** The log directories are those of the last incarnation, and no topic was synced. */
  BrokerRegistrationRequestData registrationAfterPowerLoss(int id) {
    BrokerRegistrationRequestData request = registration(id);
    SyncedTopicsField.put(request, Set.of());
    return request;
  }

  /** Sends a heartbeat that reports a log with this end offset, all in epoch 0. */
  void report(int id, String topic, long logEndOffset) {
    report(id, topic, logEndOffset, List.of(new EpochStart(0, 0)));
  }

  void report(int id, String topic, long logEndOffset, List<EpochStart> epochs) {
    ReplicaReport report =
        new ReplicaReport(
            topicId(topic),
            0,
            partition(topic).leaderEpoch,
            ReplicaReport.Status.ONLINE,
            0,
            logEndOffset,
            0,
            epochs);
    roundTrip(ReplicaReportsField.put(heartbeat(id), List.of(report)));
  }

  BrokerHeartbeatResponseData roundTrip(BrokerHeartbeatRequestData request) {
    CapturedReply<BrokerHeartbeatResponseData> answer = send(request);
    if (!answer.isDone()) {
      control.advance(ClusterControl.MAX_ACK_DELAY_MS);
      data.runAll();
    }
    return response(answer);
  }

  /** Returns the response in its wire form. */
  static BrokerHeartbeatResponseData response(CapturedReply<BrokerHeartbeatResponseData> answer) {
    return answer.failure == null
        ? answer.get()
        : new BrokerHeartbeatResponseData()
            .setErrorCode(Errors.forException(answer.failure).code());
  }

  /** Advances time while only these brokers send heartbeats, with up-to-date metadata. */
  void advance(long ms, Integer... alive) {
    long left = ms;
    while (left > 0) {
      long step = Math.min(left, 500);
      control.advance(step);
      left -= step;
      for (int id : alive) {
        send(heartbeat(id));
      }
    }
    control.advance(ClusterControl.MAX_ACK_DELAY_MS);
    data.runAll();
  }

  Uuid create(String name, Integer... replicas) {
    return create(name, List.of(Arrays.asList(replicas)));
  }

  Uuid create(String name, List<List<Integer>> assignment) {
    var request = AdminRequests.createTopic(name, assignment, Map.of());
    CapturedReply<CreateTopicsResponseData> answer = new CapturedReply<>();
    controller.createTopics(request, answer);
    data.runAll();
    var result = answer.get().topics().iterator().next();
    if (result.errorCode() != 0) {
      throw new AssertionError(Errors.forCode(result.errorCode()) + " " + result.errorMessage());
    }
    return result.topicId();
  }

  PartitionRegistration partition(String topic) {
    return partition(topic, 0);
  }

  PartitionRegistration partition(String topic, int index) {
    TopicImage image = Objects.requireNonNull(view.image().topics().getTopic(topic), topic);
    return Objects.requireNonNull(image.partitions().get(index));
  }

  Uuid topicId(String topic) {
    return Objects.requireNonNull(view.image().topics().getTopic(topic), topic).id();
  }

  BrokerRegistration broker(int id) {
    return Objects.requireNonNull(view.image().cluster().broker(id));
  }

  List<Integer> isr(String topic) {
    return Replicas.toList(partition(topic).isr);
  }

  List<Integer> elr(String topic) {
    return Replicas.toList(partition(topic).elr);
  }

  /** An ISR proposal from a leader with up-to-date metadata. */
  AlterPartitionRequestData.PartitionData proposal(String topic, Integer... isr) {
    PartitionRegistration state = partition(topic);
    AlterPartitionRequestData.PartitionData proposal =
        new AlterPartitionRequestData.PartitionData()
            .setPartitionIndex(0)
            .setLeaderEpoch(state.leaderEpoch)
            .setPartitionEpoch(state.partitionEpoch)
            .setLeaderRecoveryState(LeaderRecoveryState.RECOVERED.value());
    for (int id : isr) {
      proposal
          .newIsrWithEpochs()
          .add(new BrokerState().setBrokerId(id).setBrokerEpoch(epochs.getOrDefault(id, -2L)));
    }
    return proposal;
  }

  AlterPartitionResponseData.PartitionData propose(
      int leader, String topic, AlterPartitionRequestData.PartitionData proposal) {
    AlterPartitionRequestData request =
        new AlterPartitionRequestData()
            .setBrokerId(leader)
            .setBrokerEpoch(epochs.getOrDefault(leader, -1L));
    request
        .topics()
        .add(
            new AlterPartitionRequestData.TopicData()
                .setTopicId(topicId(topic))
                .setPartitions(List.of(proposal)));
    CapturedReply<AlterPartitionResponseData> answer = new CapturedReply<>();
    controller.alterPartition(request, answer);
    data.runAll();
    return answer.get().topics().get(0).partitions().get(0);
  }

  /** Changes the ISR as the partition's leader. */
  Errors setIsr(String topic, Integer... isr) {
    int leader = partition(topic).leader;
    return Errors.forCode(propose(leader, topic, proposal(topic, isr)).errorCode());
  }

  Errors setConfig(ConfigResource.Type type, String name, String key, String value) {
    return Errors.forCode(
        trySetConfig(type, name, key, value).get().responses().get(0).errorCode());
  }

  CapturedReply<IncrementalAlterConfigsResponseData> trySetConfig(
      ConfigResource.Type type, String name, String key, String value) {
    var request = AdminRequests.alterConfig(type, name, key, value);
    CapturedReply<IncrementalAlterConfigsResponseData> answer = new CapturedReply<>();
    controller.incrementalAlterConfigs(request, answer);
    data.runAll();
    return answer;
  }
}
