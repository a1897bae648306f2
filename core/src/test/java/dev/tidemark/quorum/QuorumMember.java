package dev.tidemark.quorum;

import dev.tidemark.env.Dialer;
import dev.tidemark.env.Directory;
import dev.tidemark.env.Reply;
import dev.tidemark.virtual.SimNode;
import dev.tidemark.virtual.SimShard;
import dev.tidemark.virtual.VirtualDialer;
import dev.tidemark.virtual.VirtualNetwork;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import org.apache.kafka.common.Uuid;
import org.apache.kafka.common.metadata.TopicRecord;
import org.apache.kafka.server.common.ApiMessageAndVersion;
import org.jspecify.annotations.Nullable;

/**
 * A quorum node on a simulated machine. Its state machine is the list of topic names in commit
 * order.
 */
final class QuorumMember implements MetadataLog.Listener {
  static final int PORT = 9093;
  static final String LISTENER = "CONTROLLER";

  private final SimNode machine;
  private final VirtualNetwork network;
  private final QuorumNodeConfig settings;
  private final QuorumTruth truth;
  private final List<String> topics = new ArrayList<>();
  private final List<Leadership> heard = new ArrayList<>();
  private @Nullable RaftMetadataLog log;
  private @Nullable SimShard shard;
  private String ownAlias = "";
  private String rejectedTopic = "";
  private Runnable onRejectedTopic = () -> {};
  private boolean couldNotStart;
  private int snapshotsTaken;
  private int snapshotsFailed;
  private int snapshotsHeard;

  QuorumMember(
      SimNode machine, VirtualNetwork network, QuorumNodeConfig settings, QuorumTruth truth) {
    this.truth = truth;
    this.machine = machine;
    this.network = network;
    this.settings = settings;
  }

  static Uuid directoryId(int nodeId) {
    return new Uuid(7, nodeId);
  }

  int id() {
    return settings.nodeId();
  }

  SimNode machine() {
    return machine;
  }

  String host() {
    return machine.host();
  }

  Directory dir() {
    return machine.disk().root().directory("data");
  }

  boolean isRunning() {
    return log != null;
  }

  RaftMetadataLog log() {
    if (log == null) {
      throw new IllegalStateException("node " + id() + " does not run");
    }
    return log;
  }

  /** The topic names received in this incarnation. */
  List<String> topics() {
    return topics;
  }

  /** The leader changes received in this incarnation. */
  List<Leadership> leaderChanges() {
    return heard;
  }

  boolean isActive() {
    return log != null && !heard.isEmpty() && heard.get(heard.size() - 1).isActive();
  }

  /** Whether the process exited because its disk failed during startup. */
  boolean couldNotStart() {
    return couldNotStart;
  }

  int snapshotsTaken() {
    return snapshotsTaken;
  }

  int snapshotsFailed() {
    return snapshotsFailed;
  }

  int snapshotsLoaded() {
    return snapshotsHeard;
  }

  /** Makes a name lead to this machine, but only from itself, as a line in its hosts file does. */
  void resolveToSelf(String name) {
    ownAlias = name;
  }

  /** Starts a process, as an event of its control shard. */
  void start() {
    topics.clear();
    heard.clear();
    couldNotStart = false;
    SimShard control = machine.newShard("control");
    Dialer direct = new VirtualDialer(control);
    Dialer dialer =
        (host, port, timeoutMs, attempt) ->
            direct.connect(host.equals(ownAlias) ? host() : host, port, timeoutMs, attempt);
    RaftMetadataLog started = new RaftMetadataLog(dir(), settings, control, dialer);
    shard = control;
    log = started;
    control.execute(() -> {
      network.listen(
          control,
          PORT,
          LISTENER,
          QuorumListener.acceptor(started, control, settings.clusterId(), settings.nodeId()));
      try {
        started.start(this);
      } catch (IOException e) {
        couldNotStart = true;
        machine.exited(); // as a process does when startup fails
        log = null;
      }
    });
  }

  /** Makes the listener run {@code throwing} at the batch that has this topic. */
  void failToApply(String topic, Runnable throwing) {
    onRejectedTopic = throwing;
    rejectedTopic = topic;
  }

  void kill() {
    machine.kill();
    log = null;
  }

  void powerLoss() {
    machine.powerLoss();
    log = null;
  }

  /** Runs an event on the control shard, unless the process dies first. */
  void run(Runnable event) {
    if (shard != null) {
      shard.execute(event);
    }
  }

  /** Tries to append a topic, whether or not this member is the active controller. */
  void append(String topic, Reply<Long> completion) {
    run(() -> log().append(List.of(record(topic)), completion));
  }

  static ApiMessageAndVersion record(String topic) {
    return new ApiMessageAndVersion(
        new TopicRecord().setName(topic).setTopicId(new Uuid(0, topic.hashCode())), (short) 0);
  }

  private static List<String> names(MetadataBatch batch) {
    return batch.records().stream().map(record -> ((TopicRecord) record.message()).name()).toList();
  }

  @Override
  public void onCommit(MetadataBatch batch) {
    if (names(batch).contains(rejectedTopic)) {
      onRejectedTopic.run();
    }
    truth.onCommit(id(), batch, names(batch));
    topics.addAll(names(batch));
    if (log().isSnapshotDue()) {
      takeSnapshot();
    }
  }

  private void takeSnapshot() {
    List<String> now = List.copyOf(topics);
    snapshotsTaken++;
    try {
      log()
          .takeSnapshot(to -> {
            now.forEach(topic -> to.write(record(topic)));
            to.close(true); // as Kafka's images do
          });
    } catch (IOException e) {
      snapshotsFailed++; // the next one is tried later
    }
  }

  @Override
  public void onSnapshot(MetadataBatch everything) {
    topics.clear();
    topics.addAll(names(everything));
    truth.onSnapshot(id(), everything.lastOffset(), topics);
    snapshotsHeard++;
  }

  @Override
  public void onLeaderChange(Leadership leadership) {
    heard.add(leadership);
    truth.onLeaderChange(id(), leadership);
  }
}
