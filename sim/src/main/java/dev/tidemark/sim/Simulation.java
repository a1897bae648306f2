package dev.tidemark.sim;

import dev.tidemark.metadata.CommitConfig;
import dev.tidemark.metadata.ReadConfig;
import dev.tidemark.shard.BugReports;
import dev.tidemark.sim.check.Anomaly;
import dev.tidemark.sim.check.ClusterChecks;
import dev.tidemark.sim.check.GroupHistory;
import dev.tidemark.sim.check.HighWatermarkPropagation;
import dev.tidemark.sim.check.PartitionHistory;
import dev.tidemark.sim.check.ReplicaHealth;
import dev.tidemark.sim.check.TransactionHistory;
import dev.tidemark.sim.check.Violations;
import dev.tidemark.sim.fault.Emphasis;
import dev.tidemark.sim.fault.EventExceptions;
import dev.tidemark.sim.fault.FailedRequests;
import dev.tidemark.sim.fault.FaultKind;
import dev.tidemark.sim.fault.FaultMix;
import dev.tidemark.sim.fault.FaultShape;
import dev.tidemark.sim.load.Bystander;
import dev.tidemark.sim.load.CutClient;
import dev.tidemark.sim.load.DrawnConsumer;
import dev.tidemark.sim.load.GrowingGroup;
import dev.tidemark.sim.load.LevelReader;
import dev.tidemark.sim.load.MisconfiguredBroker;
import dev.tidemark.sim.load.Operator;
import dev.tidemark.sim.load.RoutingClient;
import dev.tidemark.sim.load.TransactionWorkload;
import dev.tidemark.sim.load.Workload;
import dev.tidemark.virtual.Scheduler;
import dev.tidemark.virtual.SeededRandomness;
import java.io.IOException;
import java.io.PrintWriter;
import java.io.StringWriter;
import java.util.ArrayList;
import java.util.EnumMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.function.BooleanSupplier;
import java.util.function.Consumer;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.internals.Topic;
import org.jspecify.annotations.Nullable;

/**
 * One seeded run of a cluster with clients and faults. At the end all faults are healed. Within a
 * bounded virtual time, every partition must then have a full ISR and equal logs that match the
 * clients' histories.
 */
public final class Simulation {
  /** The prefix of a trace line that reports a violation. */
  public static final String BROKEN = "BROKEN: ";

  private static final String TOPIC = "tides";
  private static final int REPLICAS = 3;
  private static final int MAX_NODES = 5;
  private static final int PERCENT_SPARE_BROKERS = 10;
  private static final int PERCENT_DEFAULTS = 33;
  private static final int PERCENT_VOTERS_APART = 15;
  private static final int PERCENT_MOVED_VOTERS = 15;
  private static final int PERCENT_UNSAFE = 25;
  static final int PERCENT_QUORUM = 35;
  private static final int PERCENT_BOUNDED = 20;
  private static final int PERCENT_SHARDED = 50;
  private static final int PERCENT_OPERATOR = 40;
  private static final int PERCENT_LINKED = 17;
  private static final int PERCENT_CUTS = 30;
  private static final int PERCENT_UNIFORM = 25;
  private static final long REPEAT_LIMIT_MS = 60_000;
  private static final int MAX_SHARDS = 4;
  private static final long MS_PER_S = 1_000;
  private static final long NS_PER_MS = 1_000_000;
  private static final long ROUTING_PAUSE_MS = 500;
  private static final long COMPARE_MS = 200;
  private static final int WHOLE_LOGS_EVERY = 25;

  private final long seed;
  private final Plan plan;
  private final @Nullable Consumer<String> lines;
  private final Layout layout;
  private final List<PartitionHistory> histories = new ArrayList<>();

  private final SimulatedCluster cluster;
  private final Violations violations;
  private final ClusterChecks checks;
  private final GroupHistory group;
  private final Emphasis emphasis;

  /** Whether the failovers are meant for a topic that loses records when all nodes lose power. */
  private final boolean hasOutages;

  private final RunParameters parameters;
  private final @Nullable TransactionSetup transactionSetup;
  private final TransactionHistory transactions;
  private final GroupSetup groups;
  private final Coverage coverage = new Coverage();
  private @Nullable FaultMix mix;
  private @Nullable LinkSetup link;
  private int comparisons;
  private boolean comparesReplicas = true;
  private BooleanSupplier endsEarly = () -> false;

  /**
   * The parameters of a run.
   *
   * @param seconds the virtual time during which faults are injected, 1 or more
   * @param faults the kinds that may be injected, with their rates and durations
   * @param without the sequence numbers of the faults to skip; the other faults keep their times
   *     and kinds
   */
  public record Plan(
      Layout layout, int seconds, Map<FaultKind, FaultShape> faults, Set<Integer> without) {
    /** A plan with all kinds of faults, as the seed draws them. */
    public Plan(Layout layout, int seconds) {
      this(layout, seconds, FaultShape.all(), Set.of());
    }
  }

  /**
   * The result of a run.
   *
   * @param violations empty if the run passed
   * @param faultLog a line for each fault
   * @param faultNumbers the sequence numbers of all faults, including skipped ones
   * @param virtualMs the run's duration in virtual time
   * @param commits the number of successful offset commits
   * @param transactions the number of committed transactions
   * @param anomalies the anomalies that clients observed, in Jepsen's terms
   * @param hash the hash of the run's trace
   * @param coverage the features, APIs, configs and remedies that the run used
   */
  public record Outcome(
      long seed,
      List<String> violations,
      Map<FaultKind, Integer> faults,
      List<String> faultLog,
      List<Integer> faultNumbers,
      int acknowledged,
      int leaderResponses,
      int commits,
      int transactions,
      Map<Anomaly, Integer> anomalies,
      long virtualMs,
      long events,
      long hash,
      Coverage coverage) {}

  /**
   * Creates a run without starting it.
   *
   * @param lines receives a trace line for each event; null for no trace, which is much faster
   */
  public Simulation(long seed, Plan plan, @Nullable Consumer<String> lines) {
    this.seed = seed;
    this.plan = plan;
    this.lines = lines;
    this.cluster = new SimulatedCluster(seed, lines);
    this.violations = cluster.violations;
    this.emphasis = Emphasis.draw(cluster.randomness("emphasis"), plan.faults);
    this.layout =
        plan.layout.nodes() == Layout.DRAWN ? plan.layout.withNodes(drawNodes()) : plan.layout;
    this.hasOutages = emphasis == Emphasis.FAILOVERS && cluster.randomness("outages").chance(50);
    this.parameters =
        RunParameters.draw(
            cluster.randomness("surroundings"),
            cluster.randomness("defaults").chance(PERCENT_DEFAULTS),
            hasOutages || plan.faults.keySet().equals(Set.of(FaultKind.POWER_LOSS_ALL)));
    this.transactionSetup =
        TransactionSetup.draw(
            cluster.randomness("transactions"), parameters.hasDefaults(), emphasis);
    this.groups = new GroupSetup(cluster, parameters.hasDefaults(), layout.partitions());
    this.transactions = new TransactionHistory(violations);
    this.checks = new ClusterChecks(violations, transactions);
    this.group = new GroupHistory(violations);
    for (int i = 0; i < layout.partitions(); i++) {
      histories.add(new PartitionHistory(i, violations::add));
      checks.reportEpochs(TOPIC, i, histories.get(i));
    }
  }

  private int drawNodes() {
    SeededRandomness randomness = cluster.randomness("nodes");
    if (emphasis == Emphasis.HANDOVERS) {
      return MAX_NODES;
    }
    return randomness.chance(PERCENT_SPARE_BROKERS) ? MAX_NODES - randomness.nextInt(2) : REPLICAS;
  }

  /** Whether the seed has drawn transactional clients. */
  public boolean hasTransactions() {
    return transactionSetup != null;
  }

  /** Whether the seed has drawn share groups. */
  public boolean hasShareGroups() {
    return groups.hasShareGroups();
  }

  /** Whether the seed has drawn topics that sync before they acknowledge. */
  public boolean syncs() {
    return parameters.syncs();
  }

  /** Whether the seed has drawn a backup. */
  public boolean hasCuts() {
    // With this name, no seed draws one that the planted bugs of other features have recorded.
    return cluster.randomness("backups-964").chance(PERCENT_CUTS);
  }

  /** Whether the seed has drawn a tiered topic. */
  public boolean hasTiering() {
    return Epilogues.hasTiering(seed);
  }

  /** Whether the seed has drawn a second cluster. */
  public boolean hasLink() {
    return cluster.randomness("link").chance(PERCENT_LINKED);
  }

  /** Disables the brokers' replica comparison, so that only the checkers can find a difference. */
  public Simulation withoutComparison() {
    comparesReplicas = false;
    return this;
  }

  /** Ends the run soon after its first violation or this virtual time, without the final checks. */
  public Simulation endingEarly(long virtualMs) {
    endsEarly = () -> hasViolations() || violations.nowMs() > virtualMs;
    return this;
  }

  /** Leaves the scheduler from within an event. */
  private static final class EarlyEndException extends RuntimeException {
    private static final long serialVersionUID = 1;
  }

  public Outcome run() {
    try {
      BugReports.observe(this::onContainedBug, this::runAll);
    } catch (EarlyEndException asked) {
      // The outcome has the violations so far.
    } catch (IOException | RuntimeException | AssertionError e) {
      onEventFailed(e);
    }

    requireNoFailures(cluster, mix);
    coverage.addRemedies(cluster.runbook.counts());
    List<String> faultLog = new ArrayList<>(mix == null ? List.of() : mix.faultLog());
    if (link != null) {
      FaultMix second = link.faults();
      requireNoFailures(link.cluster(), second);
      coverage.addRemedies(link.cluster().runbook.counts());
      if (second != null) {
        second.faultLog().forEach(line -> faultLog.add("second cluster, " + line));
      }
    }
    Scheduler scheduler = cluster.scheduler;
    return new Outcome(
        seed,
        List.copyOf(violations.all()),
        mix == null ? Map.of() : mix.counts(),
        faultLog,
        mix == null ? List.of() : mix.numbers(),
        acknowledged(),
        histories.stream().mapToInt(PartitionHistory::leaderResponseCount).sum(),
        group.commits(),
        transactions.commits(),
        anomalies(),
        scheduler.nowNs() / NS_PER_MS,
        scheduler.trace().events(),
        scheduler.trace().hash(),
        coverage);
  }

  /** An injected exception may cause others until its node has restarted. */
  private void onContainedBug(Throwable bug) {
    if (!EventExceptions.isInjected(bug)
        && !EventExceptions.haveOccurred(cluster.all())
        && (link == null || !EventExceptions.haveOccurred(link.cluster().all()))) {
      onEventFailed(bug);
    }
  }

  private void onEventFailed(Throwable failure) {
    StringWriter text = new StringWriter();
    failure.printStackTrace(new PrintWriter(text));
    violations.add("an event failed: " + text);
  }

  private int acknowledged() {
    return histories.stream().mapToInt(PartitionHistory::acknowledged).sum();
  }

  private void requireNoFailures(SimulatedCluster nodes, @Nullable FaultMix faults) {
    Map<FaultKind, Integer> counts = faults == null ? Map.of() : faults.counts();
    boolean disksFailed =
        counts.containsKey(FaultKind.DISK_ERRORS) || counts.containsKey(FaultKind.FULL_DISK);
    // Three outages of the quorum can leave no controller the time to let a predecessor's lease
    // expire, for the minute after which a starting broker exits, as Kafka's does.
    boolean quorumWasAway = counts.getOrDefault(FaultKind.NO_QUORUM, 0) >= 3;
    for (ClusterNode node : nodes.all()) {
      boolean waitedInVain =
          quorumWasAway
              && node.fatalErrorCount() == 1
              && String.valueOf(node.lastFatalError())
                  .contains("initial.broker.registration.timeout.ms");
      if (node.fatalErrorCount() > 0 && !disksFailed && !waitedInVain) {
        violations.add(
            "node %d had a fatal error, although no disk had failed: %s"
                .formatted(node.id(), node.lastFatalError()));
      }
    }
    nodes.failures().forEach(failure -> violations.add("a node failed: " + failure));
  }

  private Map<Anomaly, Integer> anomalies() {
    Map<Anomaly, Integer> all = new EnumMap<>(Anomaly.class);
    for (PartitionHistory history : histories) {
      history.anomalies().forEach((kind, count) -> all.merge(kind, count, Integer::sum));
    }
    return all;
  }

  private void runAll() throws IOException {
    Map<String, String> nodeConfigs = new TreeMap<>(parameters.nodeConfigs());
    if (transactionSetup != null) {
      nodeConfigs.putAll(transactionSetup.nodeConfigs());
    }
    ComparisonSetup comparison =
        new ComparisonSetup(cluster, checks, parameters.hasDefaults() || !comparesReplicas);
    DrawnTopics drawn = new DrawnTopics(cluster, coverage, parameters.hasDefaults());
    nodeConfigs.putAll(drawn.nodeConfigs());
    nodeConfigs.putAll(groups.nodeConfigs());
    coverage.addIf(Feature.SHARE_GROUPS, groups.hasShareGroups());
    coverage.addIf(Feature.STREAMS_GROUPS, groups.hasStreamsGroup());
    nodeConfigs.putAll(comparison.drawConfigs());
    if (!comparesReplicas) {
      nodeConfigs.put("tidemark.replica.compare.interval.ms", "0");
    }
    coverage.addIf(Feature.DEFAULTS, parameters.hasDefaults());
    coverage.addIf(Feature.SPARE_BROKERS, layout.nodes() > REPLICAS);
    coverage.addIf(Feature.SYNCS, parameters.syncs());
    boolean votersApart =
        coverage.addIf(
            Feature.SEPARATE_CONTROLLERS,
            layout.votersApart() || cluster.randomness("controllers").chance(PERCENT_VOTERS_APART));

    coverage.addIf(Feature.TRANSACTIONS, transactionSetup != null);
    coverage.addIf(
        Feature.COMPACTED_TRANSACTIONS, transactionSetup != null && transactionSetup.compacted());
    coverage.addIf(
        Feature.DELETED_TRANSACTIONS,
        transactionSetup != null && transactionSetup.deletesRecords());
    coverage.addIf(Feature.EXPIRING_PRODUCERS, expiresProducers());
    coverage.addIf(
        Feature.EXPIRING_TRANSACTIONAL_IDS,
        transactionSetup != null && transactionSetup.idExpirationMs() > 0);
    NodeFeatures features = new NodeFeatures(cluster, coverage, layout, emphasis);
    List<String> roles = (votersApart ? layout.withVotersApart() : layout).roles();
    if (coverage.addIf(
        Feature.MOVED_VOTERS, cluster.randomness("stale-ports").chance(PERCENT_MOVED_VOTERS))) {
      cluster.storeFormerVoterAddresses();
    }
    cluster.formatted(
        roles,
        IntStream.range(0, roles.size())
            .mapToObj(i -> features.ofNode(i + 1, roles.get(i), nodeConfigs))
            .toList());
    features.limitHeaps();
    cluster.addTopicConfigs(features::ofTopic);
    cluster.tap(coverage);
    if (plan.faults.containsKey(FaultKind.THROW)) {
      cluster.closeInsteadOfSending(new FailedRequests(cluster));
    }
    parameters.applyTo(cluster);
    cluster.tap(new HighWatermarkPropagation(cluster.brokers(), violations));
    SeededRandomness shards = cluster.randomness("shards");
    int maxShards = coverage.addIf(Feature.SHARDS, shards.chance(PERCENT_SHARDED)) ? MAX_SHARDS : 1;
    for (ClusterNode node : cluster.all()) {
      SeededRandomness counts = shards.fork(node.host());
      node.drawShards(() -> 1 + counts.nextInt(maxShards));

      node.supervise(cluster.runbook);
    }
    checks.observe(cluster);
    compareLogsPeriodically();
    cluster.startAll();
    features.setRates();
    features.denyOneTopic(violations);
    if (coverage.addIf(Feature.LINK, hasLink())) {
      link = new LinkSetup(cluster, checks, violations, parameters, nodeConfigs);
    }
    drawn.createOffsetsTopic();
    cluster.requireTopic(Bystander.TOPIC, 1, REPLICAS, Map.of());
    cluster.requireTopic(GrowingGroup.TOPIC, 1, REPLICAS, Map.of());
    RunParameters.delayNewTopics(cluster);
    createMainTopic();
    RequiredService service = new RequiredService(cluster, checks, parameters);
    service.requireReads(TOPIC);
    ReplicaHealth health = new ReplicaHealth(cluster, checks::image, ClusterNode::hasStrictLease);
    Workload load =
        new Workload(cluster, TOPIC, histories, group, checks.reads(), layout.recordsPerSecond());
    requireWritesAndCommits(service, load);
    if (expiresProducers()) {
      load.keepWritersFromExpiring();
    }
    int percentUniform = emphasis == Emphasis.FAILOVERS ? 3 * PERCENT_UNIFORM : PERCENT_UNIFORM;
    if (coverage.addIf(
        Feature.UNIFORM_BATCHES, cluster.randomness("sizes").chance(percentUniform))) {
      load.makeBatchesUniform();
    }
    if (features.has(Feature.SMALL_HEAP)) {
      load.expectThrottling();
    }
    SeededRandomness unsafe = cluster.randomness(ClusterChecks.UNSAFE_TOPIC);
    PartitionHistory unsafeHistory =
        new PartitionHistory(0, one -> violations.add(ClusterChecks.UNSAFE_TOPIC + ", " + one));
    checks.reportEpochs(ClusterChecks.UNSAFE_TOPIC, 0, unsafeHistory);
    boolean hasUnsafe =
        hasOutages || unsafe.chance(parameters.syncs() ? 2 * PERCENT_UNSAFE : PERCENT_UNSAFE);
    List<String> lossy = List.of();
    if (coverage.addIf(Feature.UNCLEAN_TOPIC, hasUnsafe)) {
      boolean uncleanElection = !parameters.syncs() || unsafe.chance(hasOutages ? 10 : 50);
      lossy = uncleanElection ? List.of(ClusterChecks.UNSAFE_TOPIC) : lossy;
      Map<String, String> configs = new TreeMap<>(unsafeConfigs(uncleanElection));
      if (unsafe.chance(hasOutages ? 2 * PERCENT_QUORUM : PERCENT_QUORUM)) {
        configs.put("min.insync.replicas", "2");
        configs.put(CommitConfig.SLACK, "1");
      }
      cluster.requireTopic(ClusterChecks.UNSAFE_TOPIC, 1, REPLICAS, configs);
      service.requireReads(ClusterChecks.UNSAFE_TOPIC);
      load.writeUnsafeTopic(ClusterChecks.UNSAFE_TOPIC, unsafeHistory);
      new DrawnConsumer(cluster, ClusterChecks.UNSAFE_TOPIC, 1);
    }
    TransactionWorkload transactional =
        transactionSetup == null ? null : transactionSetup.start(cluster, parameters, transactions);
    drawn.start(violations, checks.reads(), service, features.has(Feature.SMALL_HEAP));
    if (features.has(Feature.MISCONFIGURED_BROKER)) {
      new MisconfiguredBroker(cluster, TOPIC, violations);
    }
    drawn.plainlyCompacted().ifPresent(comparison::start);
    new DrawnConsumer(cluster, TOPIC, histories.size());
    if (transactional != null) {
      new DrawnConsumer(cluster, TransactionHistory.TOPIC, TransactionHistory.PARTITIONS);
      new LevelReader(
          cluster, TransactionHistory.TOPIC, TransactionHistory.PARTITIONS, checks.reads());
      service.requireReads(TransactionHistory.TOPIC);
      transactional
          .needsOfCommits(health)
          .forEach(
              needs -> service.require("a committed transaction", transactions::commits, needs));
    }
    groups.start(TOPIC, transactional != null, checks, violations);
    if (hasUnsafe) {
      groups.startOnUnsafeTopic(checks, violations);
    }
    Operator operator =
        coverage.addIf(Feature.OPERATOR, cluster.randomness("operator").chance(PERCENT_OPERATOR))
            ? new Operator(
                cluster,
                List.of(TOPIC, TransactionHistory.TOPIC),
                lossy,
                DrawnTopics.NAMES,
                violations)
            : null;
    if (link != null) {
      List<String> mirrored = new ArrayList<>(DrawnTopics.NAMES);
      mirrored.addAll(List.of(TOPIC, TransactionHistory.TOPIC, ClusterChecks.UNSAFE_TOPIC));
      link.mirror(mirrored);
      link.startFaults(plan, TOPIC, parameters.syncs());
    }
    List<Bystander> bystanders = startBystanders(health);
    bystanders.forEach(
        one -> service.require("a write of " + one.name(), one::writes, one::partitions));
    List<RoutingClient> routing = startRoutingClients(service);
    GrowingGroup growing = new GrowingGroup(cluster);
    CutClient cuts =
        coverage.addIf(Feature.CUTS, hasCuts())
            ? new CutClient(cluster, TOPIC, checks.cuts())
            : null;
    FaultMix faults = runFaults(load);
    if (operator != null) {
      operator.stop();
    }
    growing.stop();
    comparison.quiesce();
    drawn.quiesce();
    groups.quiesce();
    if (transactional != null) {
      transactional.quiesce();
    }
    Convergence end = new Convergence(cluster, checks, load, service, comparison);
    if (hasViolations() || !end.awaitRecovery(faults)) {
      return;
    }
    bystanders.forEach(Bystander::stop);
    routing.forEach(RoutingClient::stop);
    drawn.finish();
    if (transactional != null) {
      transactional.finish();
    }
    if (!end.finishWrites() || !end.await(() -> "writes to the drawn topics", drawn::isWritten)) {
      return;
    }
    for (int i = 0; i < histories.size(); i++) {
      end.verify(TOPIC, i, histories.get(i));
    }
    if (hasUnsafe) {
      end.verify(ClusterChecks.UNSAFE_TOPIC, 0, unsafeHistory);
    }
    if (transactional != null) {
      end.verify(transactional, transactions);
      checks.cuts().verifyTransactions(checks.image());
    }
    if (cuts != null) {
      int before = cuts.wholeCuts();
      boolean _ = end.await(() -> "a cut of all partitions", () -> cuts.wholeCuts() > before);
      cuts.stop();
    }
    end.verifyProducers(topic -> expiresProducers() && !topic.equals(TOPIC));
    groups.verify(end);
    comparison.verify(end);
    RemovalProgress.verify(cluster);
    checks.checkWholeLogs(true);
    if (link != null) {
      link.verify(end);
    }
    end.verifyFramesAreReleased();
    if (plan.faults.containsKey(FaultKind.POWER_LOSS_ALL)) {
      new Epilogues(seed, lines, coverage, violations).run(transactional != null);
    }
  }

  private void requireWritesAndCommits(RequiredService service, Workload load) {
    TopicPartition offsets = new TopicPartition(Topic.GROUP_METADATA_TOPIC_NAME, 0);
    for (var needs : load.needsOfWrites()) {
      service.require("a write to " + TOPIC, this::acknowledged, needs);
      // The members commit only after they have read new records.
      service.require(
          "an offset commit",
          group::commits,
          () -> Stream.concat(needs.get().stream(), Stream.of(offsets)).toList());
    }
  }

  private List<RoutingClient> startRoutingClients(RequiredService service) {
    List<RoutingClient> clients = new ArrayList<>();
    for (RoutingClient.Work work : List.of(RoutingClient.Work.PRODUCE, RoutingClient.Work.COMMIT)) {
      RoutingClient one = new RoutingClient(cluster, Bystander.TOPIC, work, ROUTING_PAUSE_MS);
      service.require("a routed " + work, one::successes, one::partitions);
      clients.add(one);
    }
    return clients;
  }

  private List<Bystander> startBystanders(ReplicaHealth health) {
    Bystander.Listener listener = coverage::addBystanderRequest;
    List<Bystander> all = new ArrayList<>(Bystander.start(cluster, health, listener));
    if (groups.hasShareGroups()) {
      all.add(Bystander.startShareGroup(cluster, health, listener));
    }
    if (transactionSetup != null) {
      boolean version2 = transactionSetup.version2() && cluster.randomness("bystander").chance(50);
      all.add(Bystander.startTransactions(cluster, health, listener, version2));
    }
    return all;
  }

  /**
   * The configs of the unsafe topic, which may lose records. It never syncs, even in runs where the
   * other topics do and all machines may therefore lose power at once. With {@code
   * uncleanElection}, a single fault can lose records.
   */
  private static Map<String, String> unsafeConfigs(boolean uncleanElection) {
    return Map.of(
        "unclean.leader.election.enable",
        String.valueOf(uncleanElection),
        "min.insync.replicas",
        uncleanElection ? "1" : "2",
        "flush.messages",
        String.valueOf(Long.MAX_VALUE));
  }

  /** Injects faults until the time is up or an invariant is violated. */
  private FaultMix runFaults(Workload load) {
    FaultMix faults =
        new FaultMix(
            cluster,
            cluster.randomness("faults"),
            plan.faults,
            emphasis,
            plan.without,
            TOPIC,
            histories.size(),
            parameters.syncs(),
            checks);
    mix = faults;
    faults.start();
    long remainingMs = plan.seconds * MS_PER_S * 2 / 5;
    boolean unused =
        cluster.scheduler.runUntil(this::hasViolations, plan.seconds * MS_PER_S - remainingMs);
    load.abandonOnePartition();
    unused = cluster.scheduler.runUntil(this::hasViolations, remainingMs);
    faults.stop();
    if (link != null) {
      link.quiesce();
    }
    unused =
        cluster.scheduler.runUntil(
            () -> hasViolations() || !faults.repeatsExceptions(), REPEAT_LIMIT_MS);
    return faults;
  }

  private boolean expiresProducers() {
    return transactionSetup != null && transactionSetup.expiresProducers();
  }

  private boolean hasViolations() {
    return !violations.all().isEmpty();
  }

  /**
   * Creates the main topic. With quorum commit, its replication factor and slack are drawn from all
   * values that the number of brokers allows.
   */
  private void createMainTopic() {
    SeededRandomness commit = cluster.randomness("commit");
    Map<String, String> configs = new TreeMap<>(parameters.topicConfigs());
    int replicas = REPLICAS;
    if (coverage.addIf(Feature.QUORUM_COMMIT, commit.chance(PERCENT_QUORUM))) {
      replicas += commit.nextInt(layout.nodes() - REPLICAS + 1);
      configs.put(CommitConfig.SLACK, String.valueOf(1 + commit.nextInt(replicas - 2)));
    }
    SeededRandomness reads = cluster.randomness("reads");
    if (coverage.addIf(Feature.BOUNDED_READS, reads.chance(PERCENT_BOUNDED))) {
      int boundMs = reads.chance(30) ? 0 : reads.nextInt(3_000);
      configs.put(ReadConfig.MAX_STALENESS_MS, String.valueOf(boundMs));
      configs.put(ReadConfig.CONFIRM, reads.chance(15) ? "round" : "lease");
    }
    if (expiresProducers()) {
      configs.put("message.timestamp.type", "CreateTime"); // see keepWritersFromExpiring
    }
    cluster.requireTopic(TOPIC, histories.size(), replicas, configs);
  }

  private void compareLogsPeriodically() {
    if (endsEarly.getAsBoolean()) {
      throw new EarlyEndException();
    }
    comparisons++;
    for (ClusterChecks one : link == null ? List.of(checks) : List.of(checks, link.checks())) {
      one.compareLogs();
      coverage.addCommittedConfigs(one.image().configs());
      if (comparisons % WHOLE_LOGS_EVERY == 0) {
        one.checkWholeLogs(false);
      }
    }
    Scheduler.Event _ =
        cluster.scheduler.after(
            COMPARE_MS * NS_PER_MS, "checks", "compare logs", this::compareLogsPeriodically);
  }
}
