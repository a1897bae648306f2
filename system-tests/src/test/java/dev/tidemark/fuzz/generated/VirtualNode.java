package dev.tidemark.fuzz.generated;

import dev.tidemark.config.AuthorizerConfigs;
import dev.tidemark.config.BrokerConfig;
import dev.tidemark.config.HeapBudget;
import dev.tidemark.controller.broker.BrokerIncarnation;
import dev.tidemark.env.Connection;
import dev.tidemark.env.Directory;
import dev.tidemark.env.Reply;
import dev.tidemark.env.Shard;
import dev.tidemark.logdir.InitialVoters;
import dev.tidemark.logdir.LogDirectories;
import dev.tidemark.monitor.SnapshotQuery;
import dev.tidemark.node.Broker;
import dev.tidemark.node.NodeControls;
import dev.tidemark.node.NodeDialers;
import dev.tidemark.quorum.QuorumAddress;
import dev.tidemark.server.metrics.ReplicationMetrics;
import dev.tidemark.server.metrics.Scrape;
import dev.tidemark.virtual.FakeShard;
import dev.tidemark.virtual.SeededRandomness;
import dev.tidemark.virtual.VirtualClock;
import dev.tidemark.virtual.VirtualDisk;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.stream.Stream;
import org.apache.kafka.image.MetadataImage;
import org.apache.kafka.metadata.BrokerRegistration;

/** A complete node whose shards run on the calling thread, in virtual time. */
final class VirtualNode {
  static final String CLUSTER_ID = "cluster";
  static final long START_MS = 1_000_000;

  private static final long STEP_MS = 250;
  private static final long START_TIMEOUT_MS = 60_000;

  /**
   * @param hasQuorum with a controller listener and a raft log, else standalone
   */
  record Setup(boolean hasAcls, int shards, boolean hasQuorum) {}

  private final Setup setup;
  private final VirtualDisk disk = new VirtualDisk(1);
  private final VirtualClock clock = new VirtualClock(START_MS);

  private final List<FakeShard> shards = new ArrayList<>();
  private final EventMeter events = new EventMeter();
  private Broker broker;
  private int starts;
  private String heldQueues;

  VirtualNode(Setup setup) throws IOException {
    this.setup = setup;
    InitialVoters voters =
        setup.hasQuorum()
            ? new InitialVoters.SelfOnly("CONTROLLER", new QuorumAddress("localhost", 9093))
            : new InitialVoters.Standalone(properties());
    LogDirectories.format(directories(), CLUSTER_ID, 1, voters, new SeededRandomness(1), clock);
    start();
  }

  private List<Directory> directories() {
    return Stream.of("a", "b").map(disk.root()::directory).toList();
  }

  private Map<String, String> properties() {
    Map<String, String> all = new TreeMap<>();
    all.put("node.id", "1");
    all.put("log.dirs", "a,b");
    all.put("offsets.topic.num.partitions", "2");
    all.put("transaction.state.log.num.partitions", "2");
    all.put("group.initial.rebalance.delay.ms", "0");
    if (setup.hasAcls()) {
      all.put("authorizer.class.name", AuthorizerConfigs.STANDARD_AUTHORIZER);
      all.put("super.users", "User:" + Administrator.NAME);
    }
    if (setup.hasQuorum()) {
      all.put("process.roles", "broker,controller");
      all.put("listeners", "PLAINTEXT://localhost:9092,CONTROLLER://localhost:9093");
      all.put("controller.listener.names", "CONTROLLER");
      all.put("controller.quorum.bootstrap.servers", "localhost:9093");
    }
    return all;
  }

  private void start() {
    shards.clear();
    for (int i = 0; i <= setup.shards(); i++) {
      shards.add(new FakeShard(clock, 100L * starts + i));
    }
    if (heldQueues != null) {
      shards.get(0).hold(heldQueues);
    }
    starts++;
    List<Shard> data = shards.stream().limit(setup.shards()).map(events::watch).toList();
    Shard control = events.watch(shards.get(setup.shards()));
    broker =
        new Broker(
            BrokerConfig.parse(properties(), new HeapBudget(GeneratedRequests.HEAP_BYTES)),
            data,
            control,
            directories(),
            VirtualNode::onFatalError,
            "boot",
            NodeControls.none(),
            NodeDialers.none(data, control));
    CompletableFuture<Void> started = new CompletableFuture<>();
    broker.start(
        List.of(listener("PLAINTEXT", 9092)),
        setup.hasQuorum() ? List.of(listener("CONTROLLER", 9093)) : List.of(),
        Reply.of(node -> started.complete(null), started::completeExceptionally));
    await(started, "the node does not start");
  }

  private static void onFatalError(String why) {
    throw new Finding("the node stops", why);
  }

  private static BrokerIncarnation.Listener listener(String name, int port) {
    return new BrokerIncarnation.Listener(name, "localhost", port, (short) 0);
  }

  /** From the next start on, the first shard's background queues with this prefix do not run. */
  void holdDataWork(String queues) {
    heldQueues = queues;
  }

  void killAndStart() {
    disk.processKill();
    start();
  }

  private <T> T await(CompletableFuture<T> result, String otherwise) {
    runEvents();
    for (long ms = 0; !result.isDone(); ms += STEP_MS) {
      if (ms > START_TIMEOUT_MS) {
        throw new Finding(otherwise, "");
      }
      advanceMs(STEP_MS);
    }
    return result.join();
  }

  void runEvents() {
    boolean[] more = new boolean[1];
    do {
      more[0] = false;
      for (FakeShard shard : shards) {
        events.measure(() -> more[0] |= shard.runNext());
      }
    } while (more[0]);
  }

  void advanceMs(long ms) {
    for (long passed = 0; passed < ms; passed += STEP_MS) {
      clock.advanceMs(STEP_MS);
      for (FakeShard shard : shards) {
        while (shard.timers().untilNextMs() == 0) {
          events.measure(shard.timers()::runNext);
        }
      }
      runEvents();
    }
  }

  Connection.Acceptor acceptor(boolean ofController, int anyShard) {
    return ofController
        ? broker.controllerAcceptor()
        : broker.acceptor(anyShard % broker.shardCount());
  }

  /** The metrics that clients can make grow. */
  Scrape scrape() {
    Scrape scrape = new Scrape();
    CompletableFuture<Void> done = new CompletableFuture<>();
    broker
        .replication()
        .snapshotAllPages(
            new SnapshotQuery(null, null, Long.MAX_VALUE, true),
            snapshot -> {
              ReplicationMetrics.addTo(scrape, snapshot);
              done.complete(null);
            });
    await(done, "a scrape does not end");
    return scrape;
  }

  MetadataImage image() {
    return broker.insight().applied();
  }

  long brokerEpoch() {
    BrokerRegistration registration = image().cluster().broker(1);
    return registration == null ? -1 : registration.epoch();
  }

  /** Whether the broker is unregistered, fenced, or reported to lack a replica's directory. */
  boolean hasRemovedReplicas() {
    BrokerRegistration registration = image().cluster().broker(1);
    return registration == null
        || registration.fenced()
        || registration.inControlledShutdown()
        || image().topics().topicsById().values().stream()
            .flatMap(topic -> topic.partitions().values().stream())
            .anyMatch(partition -> !registration.hasOnlineDir(partition.directories[0]));
  }

  int partitions() {
    return image().topics().topicsById().values().stream()
        .mapToInt(topic -> topic.partitions().size())
        .sum();
  }

  List<String> logDirs() {
    return directories().stream().map(Directory::path).toList();
  }

  EventMeter events() {
    return events;
  }

  VirtualDisk disk() {
    return disk;
  }
}
