package dev.tidemark.node;

import dev.tidemark.config.BrokerConfig;
import dev.tidemark.config.HeapBudget;
import dev.tidemark.controller.BrokerIncarnation;
import dev.tidemark.env.Directory;
import dev.tidemark.freshness.ContractRead;
import dev.tidemark.freshness.RecordResult;
import dev.tidemark.log.AppendOrigin;
import dev.tidemark.log.RefusedAppend;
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

/** A whole broker on a virtual disk and a virtual clock, spoken to in frames. */
public final class SimBroker {
  private final VirtualDisk disk;
  private final VirtualClock clock;
  private final FakeShard data;
  private final FakeShard control;
  private final Broker broker;

  private final List<String> folders;
  private final Map<String, String> properties;
  private final List<String> lastWords = new ArrayList<>();

  private SimBroker(
      VirtualDisk disk,
      VirtualClock clock,
      List<String> folders,
      Map<String, String> properties,
      HeapBudget heap,
      NodeControls controls) {
    this.folders = folders;
    this.properties = properties;
    this.disk = disk;
    this.clock = clock;
    // Another run must not draw the ids of the one before.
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
   * Starts a broker on a disk and a clock of its own. Its controller writes the first metadata
   * records.
   */
  public static SimBroker create(Map<String, String> properties) {
    return create(properties, NodeControls.none());
  }

  /** The same with a process that its configs change, until it is restarted. */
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

  /** Formats the disk and starts a broker with these settings on it. */
  public static SimBroker formatted(
      VirtualDisk disk, VirtualClock clock, Map<String, String> properties) throws IOException {
    return formatted(disk, clock, List.of("data"), properties);
  }

  /** Formats several folders and starts a broker on them. */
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
        new InitialVoters.Alone(properties),
        new SeededRandomness(folders.size()),
        clock);
    return started(disk, clock, folders, properties);
  }

  /** Why the broker has to stop; empty as long as it can go on. */
  public List<String> lastWords() {
    return lastWords;
  }

  /** Starts a broker on what the disk holds. */
  public static SimBroker started(VirtualDisk disk, VirtualClock clock) {
    return started(disk, clock, List.of("data"));
  }

  /** Starts a broker on these folders of the disk. */
  public static SimBroker started(VirtualDisk disk, VirtualClock clock, List<String> folders) {
    return started(disk, clock, folders, Map.of());
  }

  private static SimBroker started(
      VirtualDisk disk, VirtualClock clock, List<String> folders, Map<String, String> properties) {
    return start(
        new SimBroker(disk, clock, folders, properties, HeapBudget.UNLIMITED, NodeControls.none()));
  }

  /** The broker stops in order; a new one starts with this heap. */
  public SimBroker restartedWith(HeapBudget heap) {
    stop();
    return start(new SimBroker(disk, clock, folders, properties, heap, NodeControls.none()));
  }

  /** The broker shuts down; a new one starts and advertises this host. */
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

  private static Broker.Outcome outcome(boolean[] done, List<Throwable> failures) {
    return new Broker.Outcome() {
      @Override
      public void onDone() {
        done[0] = true;
      }

      @Override
      public void onFailed(Throwable cause) {
        failures.add(cause);
      }
    };
  }

  /** The process ends as by kill -9; a new one starts. */
  public SimBroker killedAndStarted() {
    disk.processKill();
    return started(disk, clock, folders, properties);
  }

  /** The machine loses power; the seed decides what is left of the unsynced. */
  public SimBroker afterPowerLoss(long seed) {
    disk.powerLoss(seed);
    return started(disk, clock, folders, properties);
  }

  /** The broker stops in order; a new one starts. */
  public SimBroker stoppedAndStarted() {
    stop();
    return started(disk, clock, folders, properties);
  }

  /** The broker stops in order. */
  public void stop() {
    boolean[] done = {false};
    broker.stop(outcome(done, new ArrayList<>()));
    runAll();
    requireStopped(done);
  }

  /** The same; {@code meanwhile} happens before its logs are closed. */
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

  /** How often periodic work looked at a partition. */
  public long visits() {
    return broker.insight().maintenanceVisits();
  }

  /** Lets time pass; timers run. */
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
      // until all is quiet
    }
  }

  /** Slow work of queues whose name begins so waits until {@link #release}. */
  public void hold(String queue) {
    data.hold(queue);
  }

  /** What was held is done. */
  public void release() {
    data.release();
    runAll();
  }

  /** How many timers wait on the data shard. */
  public int timers() {
    return data.timers().size();
  }

  /** The role of this node in a partition that it hosts. */
  public PartitionLeader leader(String topic) {
    return (PartitionLeader) Objects.requireNonNull(broker.insight().replica(topic, 0));
  }

  /** Sends a request on a new connection; the answer may come later. */
  public SimExchange send(AbstractRequest request) {
    SimExchange exchange = new SimExchange(broker.acceptor(0), request);
    runAll();
    return exchange;
  }

  /** Runs the next event of each shard; false when there is none. */
  public boolean runNext() {
    boolean more = control.runNext();
    more |= data.runNext();
    return more;
  }

  /** Sends a request without running any event; what it leads to runs with the next ones. */
  public SimExchange post(AbstractRequest request) {
    return new SimExchange(broker.acceptor(0), request);
  }

  /** Sends a request on a new connection; the answer has to come without time passing. */
  public <R extends AbstractResponse> R call(AbstractRequest request, Class<R> type) {
    return send(request).answer(type);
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

  /** The APIs that it advertises. */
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
    } catch (IOException | RefusedAppend e) {
      throw new AssertionError(e);
    }
  }

  /** A read as the HTTP API makes it, which must not have to wait. */
  public RecordResult read(ContractRead read) {
    RecordResult[] result = {null};
    Runnable unused = broker.records().read(read, done -> result[0] = done);
    runAll();
    return result[0];
  }
}
