package dev.tidemark.node;

import dev.tidemark.config.BrokerConfig;
import dev.tidemark.config.HeapBudget;
import dev.tidemark.controller.broker.BrokerIncarnation;
import dev.tidemark.env.Directory;
import dev.tidemark.env.Reply;
import dev.tidemark.freshness.ContractRead;
import dev.tidemark.freshness.RecordResult;
import dev.tidemark.log.common.AppendOrigin;
import dev.tidemark.log.common.AppendRejectedException;
import dev.tidemark.logdir.InitialVoters;
import dev.tidemark.logdir.LogDirectories;
import dev.tidemark.replica.PartitionLeader;
import dev.tidemark.transaction.TransactionCoordinator;
import dev.tidemark.virtual.DiskFaults;
import dev.tidemark.virtual.FakeShard;
import dev.tidemark.virtual.SeededRandomness;
import dev.tidemark.virtual.VirtualClock;
import dev.tidemark.virtual.VirtualDisk;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.util.ArrayList;
import java.util.EnumSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.TreeMap;
import org.apache.kafka.common.protocol.ApiKeys;
import org.apache.kafka.common.record.internal.MemoryRecords;
import org.apache.kafka.common.requests.AbstractRequest;
import org.apache.kafka.common.requests.AbstractResponse;
import org.apache.kafka.common.requests.ApiVersionsRequest;
import org.apache.kafka.common.requests.ApiVersionsResponse;
import org.apache.kafka.image.MetadataImage;

/** A complete broker on a virtual disk and clock, driven by request frames. */
public final class SimBroker {
  private final VirtualDisk disk;
  private final VirtualClock clock;
  private final FakeShard data;
  private final FakeShard control;
  private final Broker broker;

  private final List<String> folders;
  private final Map<String, String> properties;
  private final List<String> lastWords = new ArrayList<>();
  private boolean isControllerPaused;

  private SimBroker(
      VirtualDisk disk,
      VirtualClock clock,
      List<String> folders,
      Map<String, String> properties,
      HeapBudget heap,
      NodeControls controls) {
    disk.useClock(clock::wallMs);
    this.folders = folders;
    this.properties = properties;
    this.disk = disk;
    this.clock = clock;
    // A new incarnation must not draw the same ids as the previous one.
    long run = disk.faults().changes();
    this.data = new FakeShard(clock, 2 * run);
    this.control = new FakeShard(clock, 2 * run + 1);
    Map<String, String> all = new TreeMap<>(properties);
    all.put("node.id", "1");
    all.put("log.dirs", String.join(",", folders));
    all.put("log.segment.delete.delay.ms", "100");
    BrokerConfig settings = BrokerConfig.parse(all, heap);
    this.broker =
        new Broker(
            settings,
            List.of(data),
            control,
            directories(disk, folders),
            lastWords::add,
            "boot " + disk.powerLosses(),
            controls,
            NodeDialers.none(List.of(data), control));
  }

  private static List<Directory> directories(VirtualDisk disk, List<String> folders) {
    return folders.stream().map(name -> disk.root().directory(name)).toList();
  }

  /**
   * Starts a broker on its own disk and clock. Its controller writes the first metadata records.
   */
  public static SimBroker create(Map<String, String> properties) {
    return create(properties, NodeControls.none());
  }

  /** Starts a broker whose config changes go to {@code controls}, until it is restarted. */
  static SimBroker create(Map<String, String> properties, NodeControls controls) {
    VirtualDisk disk = new VirtualDisk(1);
    VirtualClock clock = new VirtualClock(1_000_000);
    List<String> folders = List.of("data");
    try {
      LogDirectories.format(
          directories(disk, folders),
          "cluster",
          1,
          new InitialVoters.Unknown(),
          new SeededRandomness(1),
          clock);
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
    return start(new SimBroker(disk, clock, folders, properties, HeapBudget.UNLIMITED, controls));
  }

  /** Formats the disk and starts a broker on it. */
  public static SimBroker formatted(VirtualDisk disk, VirtualClock clock) throws IOException {
    return formatted(disk, clock, List.of("data"));
  }

  /** Formats the disk and starts a broker with these configs on it. */
  public static SimBroker formatted(
      VirtualDisk disk, VirtualClock clock, Map<String, String> properties) throws IOException {
    return formatted(disk, clock, List.of("data"), properties);
  }

  /** Formats several log directories and starts a broker on them. */
  public static SimBroker formatted(VirtualDisk disk, VirtualClock clock, List<String> folders)
      throws IOException {
    return formatted(disk, clock, folders, Map.of());
  }

  private static SimBroker formatted(
      VirtualDisk disk, VirtualClock clock, List<String> folders, Map<String, String> properties)
      throws IOException {
    LogDirectories.format(
        directories(disk, folders),
        "cluster",
        1,
        new InitialVoters.Standalone(properties),
        new SeededRandomness(folders.size()),
        clock);
    return started(disk, clock, folders, properties);
  }

  /** The fatal errors that the broker has reported; empty while it can continue. */
  public List<String> fatalErrors() {
    return lastWords;
  }

  /** Starts a broker on the disk's existing files. */
  public static SimBroker started(VirtualDisk disk, VirtualClock clock) {
    return started(disk, clock, List.of("data"));
  }

  /** Starts a broker on these log directories. */
  public static SimBroker started(VirtualDisk disk, VirtualClock clock, List<String> folders) {
    return started(disk, clock, folders, Map.of());
  }

  private static SimBroker started(
      VirtualDisk disk, VirtualClock clock, List<String> folders, Map<String, String> properties) {
    return start(
        new SimBroker(disk, clock, folders, properties, HeapBudget.UNLIMITED, NodeControls.none()));
  }

  /** Shuts the broker down cleanly and starts a new one with this heap budget. */
  public SimBroker restartedWith(HeapBudget heap) {
    stop();
    return start(new SimBroker(disk, clock, folders, properties, heap, NodeControls.none()));
  }

  /** Shuts the broker down and starts a new one that advertises this host. */
  SimBroker restartedAdvertising(String host) {
    stop();
    return start(
        new SimBroker(disk, clock, folders, properties, HeapBudget.UNLIMITED, NodeControls.none()),
        host);
  }

  private static SimBroker start(SimBroker started) {
    return start(started, "localhost");
  }

  private static SimBroker start(SimBroker started, String host) {
    List<Throwable> ends = new ArrayList<>();
    boolean[] ready = {false};
    started.broker.start(
        List.of(new BrokerIncarnation.Listener("PLAINTEXT", host, 9092, (short) 0)),
        List.of(),
        outcome(ready, ends));
    started.runAll();
    if (!ready[0]) {
      throw new AssertionError("the broker did not start: " + ends);
    }
    return started;
  }

  private static Reply<Broker> outcome(boolean[] done, List<Throwable> failures) {
    return Reply.of(node -> done[0] = true, failures::add);
  }

  /** Kills the broker, as kill -9 does, and starts a new one. */
  public SimBroker killedAndStarted() {
    disk.processKill();
    return started(disk, clock, folders, properties);
  }

  /** Restarts after a power loss. The seed decides which unsynced writes survive. */
  public SimBroker afterPowerLoss(long seed) {
    disk.powerLoss(seed);
    return started(disk, clock, folders, properties);
  }

  /** Shuts the broker down cleanly and starts a new one. */
  public SimBroker stoppedAndStarted() {
    stop();
    return started(disk, clock, folders, properties);
  }

  /** Shuts the broker down cleanly. */
  public void stop() {
    boolean[] done = {false};
    broker.stop(outcome(done, new ArrayList<>()));
    runAll();
    requireStopped(done);
  }

  /** Shuts the broker down, and runs {@code meanwhile} before its logs are closed. */
  void stop(Runnable meanwhile) {
    boolean[] done = {false};
    hold(PartitionLeader.SYNCS);
    broker.stop(outcome(done, new ArrayList<>()));
    runAll();
    meanwhile.run();
    release();
    requireStopped(done);
  }

  private static void requireStopped(boolean[] done) {
    if (!done[0]) {
      throw new AssertionError("the broker did not stop");
    }
  }

  public TransactionCoordinator transactions() {
    return broker.insight().transactions();
  }

  /** The number of times that periodic work visited a partition. */
  public long visits() {
    return broker.insight().maintenanceVisits();
  }

  /** Advances time and runs the timers that are due. */
  public void advanceMs(long ms) {
    for (long passed = 0; passed < ms; passed += 100) {
      clock.advanceMs(Math.min(100, ms - passed));
      data.timers().advanceMs(0);
      control.timers().advanceMs(0);
      runAll();
    }
  }

  private void runAll() {
    while (runNext()) {
      // until all shards are idle
    }
  }

  /** Holds the background work of queues with this name prefix until {@link #release}. */
  public void hold(String queue) {
    data.hold(queue);
  }

  /** A paused controller takes no requests until it is resumed. */
  public void setControllerPaused(boolean isPaused) {
    isControllerPaused = isPaused;
    runAll();
  }

  /** Runs the held background work. */
  public void release() {
    data.release();
    runAll();
  }

  /** The number of pending timers on the data shard. */
  public int timers() {
    return data.timers().size();
  }

  /** The leader of a partition that this node hosts. */
  public PartitionLeader leader(String topic) {
    return (PartitionLeader) Objects.requireNonNull(broker.insight().replica(topic, 0));
  }

  /** Sends a request on a new connection. The response may come later. */
  public SimExchange send(AbstractRequest request) {
    SimExchange exchange = new SimExchange(broker.acceptor(0), request);
    runAll();
    return exchange;
  }

  /** Runs the next event of each shard. Returns false if there is none. */
  public boolean runNext() {
    boolean more = !isControllerPaused && control.runNext();
    more |= data.runNext();
    return more;
  }

  /** Queues a request without running any event. */
  public SimExchange post(AbstractRequest request) {
    return new SimExchange(broker.acceptor(0), request);
  }

  /** Sends a request on a new connection. The response must arrive without advancing time. */
  public <R extends AbstractResponse> R call(AbstractRequest request, Class<R> type) {
    return send(request).response(type);
  }

  public VirtualClock clock() {
    return clock;
  }

  public DiskFaults faults() {
    return disk.faults();
  }

  /** The metadata that the broker has applied. */
  public MetadataImage image() {
    return broker.insight().applied();
  }

  /** The APIs that the broker advertises. */
  public Set<ApiKeys> apis() {
    Set<ApiKeys> apis = EnumSet.noneOf(ApiKeys.class);
    call(new ApiVersionsRequest.Builder().build(), ApiVersionsResponse.class)
        .data()
        .apiKeys()
        .forEach(api -> apis.add(ApiKeys.forId(api.apiKey())));
    return apis;
  }

  /** Appends to an internal topic, as a coordinator does. */
  public void appendInternal(String topic, int partition, MemoryRecords records) {
    try {
      ((PartitionLeader) broker.insight().replica(topic, partition))
          .append(records.buffer(), AppendOrigin.COORDINATOR);
    } catch (IOException | AppendRejectedException e) {
      throw new AssertionError(e);
    }
  }

  /** Reads as the HTTP API does. The read must complete without waiting. */
  public RecordResult read(ContractRead read) {
    RecordResult[] result = {null};
    Runnable _ = broker.records().read(read, done -> result[0] = done);
    runAll();
    return result[0];
  }
}
