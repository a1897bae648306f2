package dev.tidemark.testkit.engine;

import static java.util.Objects.requireNonNull;

import dev.tidemark.env.Connection;
import dev.tidemark.env.Dialer;
import dev.tidemark.env.Shard;
import dev.tidemark.server.Embedding;
import java.io.IOException;
import java.nio.channels.FileChannel;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import java.util.function.BiConsumer;
import org.jspecify.annotations.Nullable;

/** Intercepts a node's network, clocks and disk for the testkit. */
final class NodeHooks implements Embedding {
  private final int nodeId;
  private final Set<Integer> controllerPorts;
  private final UnsyncedDisk disk;
  private final BiConsumer<String, String> onInitProducer;
  private final List<Shard> shards = new ArrayList<>();
  private final List<MovableTime> controlTimes = new ArrayList<>();
  private @Nullable OutgoingLinks dataLinks;
  private @Nullable OutgoingLinks controlLinks;
  private @Nullable ServedRequests served;
  private @Nullable MovableTime time;
  private @Nullable MovableTime replicaTime;

  NodeHooks(
      int nodeId,
      Set<Integer> controllerPorts,
      UnsyncedDisk disk,
      BiConsumer<String, String> onInitProducer) {
    this.onInitProducer = onInitProducer;
    this.nodeId = nodeId;
    this.disk = disk;
    this.controllerPorts = controllerPorts;
  }

  @Override
  public void sync(Path path, FileChannel channel) throws IOException {
    disk.sync(path);
  }

  @Override
  public boolean syncsVolumes() {
    return false; // so that each file is synced individually
  }

  @Override
  public void onMoved(Path source, Path target) {
    disk.onMoved(source, target);
  }

  @Override
  public void onDeleted(Path path) {
    disk.onDeleted(path);
  }

  @Override
  public String bootId() {
    return disk.bootId();
  }

  /** Called before the other shard and network hooks. */
  @Override
  public Shard dataShard(Shard shard) {
    shards.add(shard);
    dataLinks = new OutgoingLinks(shard, controllerPorts);
    served = new ServedRequests(nodeId, shard, onInitProducer);
    MovableTime applications = new MovableTime(shard);
    MovableTime replicas = new MovableTime(shard);
    time = applications;
    replicaTime = replicas;
    return new ForwardingShard(shard, newControlTime(shard), applications, replicas);
  }

  @Override
  public Shard controlShard(Shard shard) {
    MovableTime own = newControlTime(shard);
    return new ForwardingShard(shard, own, own, own);
  }

  private MovableTime newControlTime(Shard shard) {
    MovableTime own = new MovableTime(shard);
    controlTimes.add(own);
    return own;
  }

  /** Returns each shard's clock for heartbeats, leases, sessions and elections. */
  List<MovableTime> controlTimes() {
    return List.copyOf(controlTimes);
  }

  @Override
  @SuppressWarnings("ReferenceEquality") // a node has one object for each shard
  public Dialer wrapDialer(Shard from, Dialer dialer) {
    OutgoingLinks ofData = dataLinks();
    if (from == ofData.shard()) {
      return ofData.wrap(dialer);
    }
    OutgoingLinks ofControl = controlLinks;
    if (ofControl == null) {
      shards.add(from);
      ofControl = new OutgoingLinks(from, controllerPorts);
      controlLinks = ofControl;
    }
    return ofControl.wrap(dialer);
  }

  @Override
  public Connection.Acceptor wrapAcceptor(Shard on, Connection.Acceptor acceptor) {
    return served().wrap(acceptor);
  }

  OutgoingLinks dataLinks() {
    return requireNonNull(dataLinks, "the node has not started");
  }

  /** Returns the links of each shard. Each may be used only on its shard. */
  List<OutgoingLinks> links() {
    OutgoingLinks ofControl = controlLinks;
    return ofControl == null ? List.of(dataLinks()) : List.of(dataLinks(), ofControl);
  }

  ServedRequests served() {
    return requireNonNull(served, "the node has not started");
  }

  MovableTime time() {
    return requireNonNull(time, "the node has not started");
  }

  MovableTime replicaTime() {
    return requireNonNull(replicaTime, "the node has not started");
  }

  List<Shard> shards() {
    return List.copyOf(shards);
  }
}
