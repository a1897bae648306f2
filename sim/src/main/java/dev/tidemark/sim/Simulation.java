package dev.tidemark.sim;

import dev.tidemark.metadata.CommitConfig;
import dev.tidemark.metadata.ReadConfig;
import dev.tidemark.sim.check.Anomaly;
import dev.tidemark.sim.check.ClusterChecks;
import dev.tidemark.sim.check.GroupHistory;
import dev.tidemark.sim.check.PartitionHistory;
import dev.tidemark.sim.check.ToldHighWatermarks;
import dev.tidemark.sim.check.TransactionHistory;
import dev.tidemark.sim.check.Violations;
import dev.tidemark.sim.fault.FaultKind;
import dev.tidemark.sim.fault.FaultMix;
import dev.tidemark.sim.fault.FaultShape;
import dev.tidemark.sim.load.DrawnConsumer;
import dev.tidemark.sim.load.LevelReader;
import dev.tidemark.sim.load.MisconfiguredBroker;
import dev.tidemark.sim.load.Operator;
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
import java.util.function.Consumer;
import java.util.stream.IntStream;
import org.apache.kafka.common.protocol.Errors;
import org.jspecify.annotations.Nullable;

/** One seeded run of a cluster with clients and faults. At the end all faults are healed. Within a bounded virtual time, every partition must then have a full ISR and equal logs that match the clients' histories. */
public final class Simulation {
  /** The prefix of a trace line that reports a violation. */
  public static final String BROKEN = "BROKEN: ";

  private static final String TOPIC = "tides";
  private static final int REPLICAS = 3;
  private static final int PERCENT_DEFAULTS = 33;
  private static final int PERCENT_VOTERS_APART = 15;
  private static final int PERCENT_LOOSE = 25;
  static final int PERCENT_QUORUM = 35;
  private static final int PERCENT_BOUNDED = 20;
  private static final int PERCENT_SHARDED = 50;
  private static final int PERCENT_OPERATOR = 40;
  private static final int MAX_SHARDS = 4;
  private static final long MS_PER_S = 1_000;
  private static final long NS_PER_MS = 1_000_000;
  private static final long COMPARE_MS = 200;
  private static final int WHOLE_LOGS_EVERY = 25;

  private final long seed;
  private final Plan plan;
  private final List<PartitionHistory> histories = new ArrayList<>();

  private final SimulatedCluster cluster;
  private final Violations violations;
  private final ClusterChecks checks;
  private final GroupHistory group;
  private final Surroundings surroundings;
  private final @Nullable TransactionSetup transactionSetup;
  private final TransactionHistory transactions;
  private final Reach reach = new Reach();
  private @Nullable FaultMix mix;
  private int comparisons;
  private boolean comparesReplicas = true;

  /**
 * The parameters of a run.
 *
 * @param seconds the virtual time with faults, 1 or more
 * @param faults the kinds that may be injected, with their rates and durations
 * @param without the numbers of faults to skip; the others keep their times and kinds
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
 * @param story a line for each fault
 * @param faultNumbers of all faults, including skipped ones
 * @param virtualMs the run's duration in virtual time
 * @param commits the number of successful offset commits
 * @param transactions the number of committed transactions
 * @param anomalies the anomalies that clients observed, in Jepsen's terms
 * @param hash the hash of the run's trace
 * @param reach the features, APIs and configs that the run used
 */
  public record Outcome(
      long seed,
      List<String> violations,
      Map<FaultKind, Integer> faults,
      List<String> story,
      List<Integer> faultNumbers,
      int acknowledged,
      int answers,
      int commits,
      int transactions,
      Map<Anomaly, Integer> anomalies,
      long virtualMs,
      long events,
      long hash,
      Reach reach) {}

  /**
 * Creates a run without starting it.
 *
 * @param lines receives a trace line for each event; null for no trace, which is much faster
 */
  public Simulation(long seed, Plan plan, @Nullable Consumer<String> lines) {
    this.seed = seed;
    this.plan = plan;
    this.cluster = new SimulatedCluster(seed, lines);
    this.violations =
        new Violations(
            () -> cluster.scheduler.nowNs() / NS_PER_MS,
            lines == null ? one -> {} : one -> lines.accept(BROKEN + one));
    this.surroundings =
        Surroundings.draw(
            cluster.randomness("surroundings"),
            cluster.randomness("defaults").chance(PERCENT_DEFAULTS),
            plan.faults.keySet().equals(Set.of(FaultKind.POWER_LOSS_ALL)));
    this.transactionSetup =
        TransactionSetup.draw(cluster.randomness("transactions"), surroundings.hasDefaults());
    this.transactions = new TransactionHistory(violations);
    this.checks = new ClusterChecks(violations, transactions);
    this.group = new GroupHistory(violations);
    for (int i = 0; i < plan.layout.partitions(); i++) {
      histories.add(new PartitionHistory(i, violations::add));
      checks.reportEpochs(TOPIC, i, histories.get(i));
    }
  }

  /** Whether the seed has drawn transactional clients. */
  public boolean hasTransactions() {
    return transactionSetup != null;
  }

  /** Disables the brokers' replica comparison, so that only the checkers can find a difference. */
  public Simulation withoutComparison() {
    comparesReplicas = false;
    return this;
  }

  public Outcome run() {
    try {
      runAll();
    } catch (IOException | RuntimeException | AssertionError e) {
      StringWriter text = new StringWriter();
      e.printStackTrace(new PrintWriter(text));
      violations.add("an event failed: " + text);
    }

    requireNoGivingUp();
    cluster.failures().forEach(failure -> violations.add("a node failed: " + failure));
    Scheduler scheduler = cluster.scheduler;
    return new Outcome(
        seed,
        List.copyOf(violations.all()),
        mix == null ? Map.of() : mix.counts(),
        mix == null ? List.of() : mix.story(),
        mix == null ? List.of() : mix.numbers(),
        histories.stream().mapToInt(PartitionHistory::acknowledged).sum(),
        histories.stream().mapToInt(PartitionHistory::answers).sum(),
        group.commits(),
        transactions.commits(),
        anomalies(),
        scheduler.nowNs() / NS_PER_MS,
        scheduler.trace().events(),
        scheduler.trace().hash(),
        reach);
  }

  private void requireNoGivingUp() {
    Map<FaultKind, Integer> counts = mix == null ? Map.of() : mix.counts();
    boolean disksFailed =
        counts.containsKey(FaultKind.DISK_ERRORS) || counts.containsKey(FaultKind.FULL_DISK);
    for (ClusterNode node : cluster.all()) {
      if (node.timesGivenUp() > 0 && !disksFailed) {
        violations.add("node %d had a fatal error, although no disk had failed".formatted(node.id()));
      }
    }
  }

  private Map<Anomaly, Integer> anomalies() {
    Map<Anomaly, Integer> all = new EnumMap<>(Anomaly.class);
    for (PartitionHistory history : histories) {
      history.anomalies().forEach((kind, count) -> all.merge(kind, count, Integer::sum));
    }
    return all;
  }

  private void runAll() throws IOException {
    Map<String, String> settings = new TreeMap<>(surroundings.settings());
    if (transactionSetup != null) {
      settings.putAll(transactionSetup.settings());
    }
    ComparisonSetup comparison =
        new ComparisonSetup(cluster, checks, surroundings.hasDefaults() || !comparesReplicas);
    DrawnTopics drawn = new DrawnTopics(cluster, reach);
    settings.putAll(drawn.settings());
    settings.putAll(comparison.drawSettings());
    if (!comparesReplicas) {
      settings.put("tidemark.replica.compare.interval.ms", "0");
    }
    reach.note(Feature.DEFAULTS, surroundings.hasDefaults());
    reach.note(Feature.SYNCS, surroundings.syncs());
    boolean votersApart =
        reach.note(
            Feature.SEPARATE_CONTROLLERS,
            plan.layout.votersApart()
                || cluster.randomness("controllers").chance(PERCENT_VOTERS_APART));

    reach.note(Feature.TRANSACTIONS, transactionSetup != null);
    reach.note(
        Feature.COMPACTED_TRANSACTIONS, transactionSetup != null && transactionSetup.compacted());
    reach.note(Feature.EXPIRING_PRODUCERS, expiresProducers());
    reach.note(
        Feature.EXPIRING_TRANSACTIONAL_IDS,
        transactionSetup != null && transactionSetup.idExpirationMs() > 0);
    NodeFeatures features = new NodeFeatures(cluster, reach, plan.layout);
    List<String> roles = (votersApart ? plan.layout.withVotersApart() : plan.layout).roles();
    cluster.formatted(
        roles,
        IntStream.range(0, roles.size())
            .mapToObj(i -> features.ofNode(i + 1, roles.get(i), settings))
            .toList());
    features.limitHeaps();
    cluster.addTopicConfigs(features::ofTopic);
    cluster.network.tap(reach);
    surroundings.place(cluster);
    cluster.network.tap(new ToldHighWatermarks(cluster.brokers(), violations));
    SeededRandomness shards = cluster.randomness("shards");
    int maxShards = reach.note(Feature.SHARDS, shards.chance(PERCENT_SHARDED)) ? MAX_SHARDS : 1;
    for (ClusterNode node : cluster.all()) {
      SeededRandomness counts = shards.fork(node.host());
      node.drawShards(() -> 1 + counts.nextInt(maxShards));

      node.supervise();
    }
    checks.watch(cluster);
    compareLogsNowAndThen();
    cluster.startAll();
    features.setRates();
    features.denyOneTopic(violations);
    Surroundings.delayNewTopics(cluster);
    createMainTopic();
    Workload load =
        new Workload(
            cluster, TOPIC, histories, group, checks.reads(), plan.layout.recordsPerSecond());
    if (expiresProducers()) {
      load.keepWritersFromExpiring();
    }
    if (features.has(Feature.SMALL_HEAP)) {
      load.expectThrottling();
    }
    SeededRandomness loose = cluster.randomness(ClusterChecks.LOOSE_TOPIC);
    PartitionHistory looseHistory =
        new PartitionHistory(0, one -> violations.add(ClusterChecks.LOOSE_TOPIC + ", " + one));
    checks.reportEpochs(ClusterChecks.LOOSE_TOPIC, 0, looseHistory);
    boolean hasLoose = loose.chance(surroundings.syncs() ? 2 * PERCENT_LOOSE : PERCENT_LOOSE);
    List<String> lossy = List.of();
    if (reach.note(Feature.UNCLEAN_TOPIC, hasLoose)) {
      boolean anyLeads = !surroundings.syncs() || loose.chance(50);
      lossy = anyLeads ? List.of(ClusterChecks.LOOSE_TOPIC) : lossy;
      Map<String, String> configs = new TreeMap<>(looseConfigs(anyLeads));
      if (loose.chance(PERCENT_QUORUM)) {
        configs.put("min.insync.replicas", "2");
        configs.put(CommitConfig.SLACK, "1");
      }
      create(ClusterChecks.LOOSE_TOPIC, 1, REPLICAS, configs);
      load.writeLoosely(ClusterChecks.LOOSE_TOPIC, looseHistory);
      new DrawnConsumer(cluster, ClusterChecks.LOOSE_TOPIC, 1, violations);
    }
    TransactionWorkload transactional =
        transactionSetup == null
            ? null
            : transactionSetup.start(cluster, surroundings, transactions);
    drawn.start(violations, checks.reads(), features.has(Feature.SMALL_HEAP));
    if (features.has(Feature.MISCONFIGURED_BROKER)) {
      new MisconfiguredBroker(cluster, TOPIC, violations);
    }
    drawn.plainlyCompacted().ifPresent(comparison::start);
    new DrawnConsumer(cluster, TOPIC, histories.size(), violations);
    if (transactional != null) {
      new DrawnConsumer(
          cluster, TransactionHistory.TOPIC, TransactionHistory.PARTITIONS, violations);
      new LevelReader(
          cluster, TransactionHistory.TOPIC, TransactionHistory.PARTITIONS, checks.reads());
    }
    Operator operator =
        reach.note(Feature.OPERATOR, cluster.randomness("operator").chance(PERCENT_OPERATOR))
            ? new Operator(
                cluster,
                List.of(TOPIC, TransactionHistory.TOPIC),
                lossy,
                DrawnTopics.NAMES,
                violations)
            : null;
    FaultMix faults = runFaults(load);
    if (operator != null) {
      operator.stop();
    }
    comparison.calmDown();
    drawn.calmDown();
    if (transactional != null) {
      transactional.calmDown();
    }
    Convergence end = new Convergence(cluster, checks, load, violations);
    if (isBroken() || !end.heals(faults, group)) {
      return;
    }
    for (int i = 0; i < histories.size(); i++) {
      end.verify(TOPIC, i, histories.get(i));
    }
    if (hasLoose) {
      end.verify(ClusterChecks.LOOSE_TOPIC, 0, looseHistory);
    }
    if (transactional != null) {
      end.verify(transactional, transactions);
    }
    comparison.verify(end);
    checks.checkWholeLogs(true);
    end.verifyFramesAreReleased();
  }

  /** The configs of the unsafe topic, which may lose records. It never syncs, although all machines may lose power at once in runs where the other topics do. With {@code uncleanElection}, a single fault can lose records. */
  private static Map<String, String> looseConfigs(boolean anyLeads) {
    return Map.of(
        "unclean.leader.election.enable",
        String.valueOf(anyLeads),
        "min.insync.replicas",
        anyLeads ? "1" : "2",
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
            plan.without,
            TOPIC,
            histories.size(),
            surroundings.syncs(),
            checks);
    mix = faults;
    faults.begin();
    long leftMs = plan.seconds * MS_PER_S * 2 / 5;
    boolean unused = cluster.scheduler.runUntil(this::isBroken, plan.seconds * MS_PER_S - leftMs);
    load.leaveOnePartition();
    unused = cluster.scheduler.runUntil(this::isBroken, leftMs);
    faults.end();
    return faults;
  }

  private boolean expiresProducers() {
    return transactionSetup != null && transactionSetup.expiresProducers();
  }

  private boolean isBroken() {
    return !violations.all().isEmpty();
  }

  /** With quorum commit, the topic gets any replication factor and slack that the brokers allow. */
  private void createMainTopic() {
    SeededRandomness commit = cluster.randomness("commit");
    Map<String, String> configs = new TreeMap<>(surroundings.topicConfigs());
    int replicas = REPLICAS;
    if (reach.note(Feature.QUORUM_COMMIT, commit.chance(PERCENT_QUORUM))) {
      replicas += commit.nextInt(plan.layout.nodes() - REPLICAS + 1);
      configs.put(CommitConfig.SLACK, String.valueOf(1 + commit.nextInt(replicas - 2)));
    }
    SeededRandomness reads = cluster.randomness("reads");
    if (reach.note(Feature.BOUNDED_READS, reads.chance(PERCENT_BOUNDED))) {
      int boundMs = reads.chance(30) ? 0 : reads.nextInt(3_000);
      configs.put(ReadConfig.MAX_STALENESS_MS, String.valueOf(boundMs));
      configs.put(ReadConfig.CONFIRM, reads.chance(15) ? "round" : "lease");
    }
    if (expiresProducers()) {
      configs.put("message.timestamp.type", "CreateTime"); // see keepWritersFromExpiring
    }
    create(TOPIC, histories.size(), replicas, configs);
  }

  private void create(String topic, int partitions, int replicas, Map<String, String> configs) {
    Errors created = cluster.create(1, topic, partitions, replicas, configs);
    if (created != Errors.NONE) {
      throw new IllegalStateException(topic + " was not created: " + created);
    }
  }

  private void compareLogsNowAndThen() {
    checks.compareLogs();
    if (++comparisons % WHOLE_LOGS_EVERY == 0) {
      checks.checkWholeLogs(false);
    }
    Scheduler.Event unused =
        cluster.scheduler.after(
            COMPARE_MS * NS_PER_MS, "checks", "compare logs", this::compareLogsNowAndThen);
  }
}
