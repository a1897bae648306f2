package dev.tidemark.controller;

import dev.tidemark.controller.config.ControllerConfig;
import dev.tidemark.controller.liveness.BrokerProbe;
import dev.tidemark.metadata.BrokerControlConfig;
import dev.tidemark.metadata.MetadataView;
import dev.tidemark.quorum.QuorumListener;
import dev.tidemark.quorum.QuorumNodeConfig;
import dev.tidemark.quorum.RaftMetadataLog;
import dev.tidemark.virtual.SimNode;
import dev.tidemark.virtual.SimShard;
import dev.tidemark.virtual.VirtualDialer;
import dev.tidemark.virtual.VirtualNetwork;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.OptionalInt;
import java.util.function.Consumer;
import org.apache.kafka.image.MetadataImage;

/** A controller on a simulated machine, with its own log on kafka-raft. */
final class ControllerNode {
  static final int PORT = 9093;
  static final String LISTENER = "CONTROLLER";
  static final String CLUSTER = "cluster";

  private final SimNode machine;
  private final VirtualNetwork network;
  private final QuorumNodeConfig settings;
  private MetadataView view = new MetadataView();
  private List<MetadataImage> images = new ArrayList<>();
  private SimShard control;
  private RaftMetadataLog log;
  private Controller controller;
  private boolean isRunning;

  ControllerNode(SimNode machine, VirtualNetwork network, QuorumNodeConfig settings) {
    this.machine = machine;
    this.network = network;
    this.settings = settings;
    control = machine.newShard("control");
    log = newLog();
    controller = newController();
  }

  int id() {
    return settings.nodeId();
  }

  private RaftMetadataLog newLog() {
    return new RaftMetadataLog(
        machine.disk().root().directory("data"), settings, control, new VirtualDialer(control));
  }

  private Controller newController() {
    return new Controller(
        log,
        view,
        control,
        machine.newShard("data"),
        new ControllerConfig(id(), 1, OptionalInt.empty(), true, Map.of()),
        new BrokerControlConfig(CLUSTER, 9_000, 9_000, true, true, 300_000, false),
        BrokerProbe.none());
  }

  void start() {
    view = new MetadataView();
    List<MetadataImage> seen = new ArrayList<>();
    images = seen;
    view.addListener((delta, image) -> seen.add(image));
    control = machine.newShard("control");
    log = newLog();
    controller = newController();
    isRunning = true;
    RaftMetadataLog started = log;
    Controller starting = controller;
    SimShard shard = control;
    shard.execute(() -> {
      network.listen(shard, PORT, LISTENER, QuorumListener.acceptor(started, shard, CLUSTER, id()));
      try {
        starting.start();
      } catch (IOException e) {
        throw new AssertionError(e);
      }
    });
  }

  void kill() {
    machine.kill();
    isRunning = false;
  }

  boolean isRunning() {
    return isRunning;
  }

  boolean isActive() {
    return isRunning && log.state().leaderId() == id();
  }

  void call(Consumer<Controller> event) {
    Controller current = controller;
    control.execute(() -> event.accept(current));
  }

  /** The last metadata image that this node published. */
  MetadataImage image() {
    return view.image();
  }

  /** All images published in this incarnation, in order. */
  List<MetadataImage> images() {
    return images;
  }
}
