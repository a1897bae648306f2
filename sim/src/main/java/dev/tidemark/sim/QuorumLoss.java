package dev.tidemark.sim;

import static dev.tidemark.sim.StoryChecks.require;
import static dev.tidemark.sim.StoryChecks.requireEqual;

import dev.tidemark.log.file.FileNames;
import dev.tidemark.metadata.CommitConfig;
import dev.tidemark.quorum.QuorumVoter;
import dev.tidemark.virtual.SeededRandomness;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.util.List;
import java.util.Map;
import java.util.function.Consumer;
import org.apache.kafka.common.protocol.Errors;
import org.jspecify.annotations.Nullable;

/** Recovers from the loss of voters 2 and 3 on voter 1. */
final class QuorumLoss {
  private static final int MAX_PAUSE_MS = 4_000;

  /** So short that the survivor often misses the end of the reassignment. */
  private static final int MAX_MOVE_MS = 30;

  private final SimulatedCluster cluster;
  private final SeededRandomness randomness;
  private final RecoveryDriver driver;

  QuorumLoss(long seed, @Nullable Consumer<String> lines) throws IOException {
    this.cluster = new SimulatedCluster(seed, lines);
    this.randomness = cluster.randomness("quorum loss");
    this.driver = new RecoveryDriver(cluster, randomness.chance(50), randomness.chance(33));
  }

  /** Returns the nodes' failures, or throws at the first broken promise. */
  List<String> run() throws IOException {
    cluster.all().forEach(node -> node.drawShards(() -> 1 + randomness.nextInt(2)));
    cluster.startAll();
    if (randomness.chance(50)) {
      recoverOnStaleSurvivor();
    } else {
      recoverBesideOldMajority();
    }
    return cluster.failures();
  }

  Map<Remedy, Integer> remedies() {
    return cluster.runbook.counts();
  }

  private void pause() {
    cluster.scheduler.runForMs(randomness.nextInt(MAX_PAUSE_MS));
  }

  /** It must issue nothing twice, and keep the other survivor's records. */
  private void recoverOnStaleSurvivor() throws IOException {
    driver.create(
        "orders",
        randomness.chance(Simulation.PERCENT_QUORUM) ? Map.of(CommitConfig.SLACK, "1") : Map.of(),
        1,
        2,
        4);
    driver.create("whole", 1, 4);
    driver.write("orders", "before");
    driver.create("moving", 1);
    driver.write("moving", "moved");
    requireEqual("the reassignment", cluster.reassign(4, "moving", List.of(4, 3)), Errors.NONE);
    cluster.scheduler.runForMs(randomness.nextInt(MAX_MOVE_MS));
    cluster.node(1).kill();
    cluster.await("a new leader", () -> driver.state(4, "orders").leader > 1);
    driver.write("orders", "missed");
    driver.create("unknown", 4);
    driver.write("unknown", "kept");
    long producerId = driver.newProducerId(4);
    cluster.node(4).kill();
    cluster.node(4).start();
    cluster.awaitReady();
    long brokerEpoch = driver.image(4).cluster().broker(4).epoch();
    int leaderEpoch = driver.state(4, "orders").leaderEpoch;
    cluster.node(2).powerLoss();
    cluster.node(3).powerLoss();

    pause();
    driver.recover(1);
    requireEqual(
        "the voters",
        driver.stored(1).voters().stream().map(QuorumVoter::nodeId).toList(),
        List.of(1));
    driver.startNode(1);
    require("a new leader epoch", driver.state(1, "orders").leaderEpoch > leaderEpoch);
    require("a new broker epoch", driver.image(1).cluster().broker(1).epoch() > brokerEpoch);
    require("a new producer id", driver.newProducerId(1) > producerId);
    pause();
    driver.rejoinOnceStopped(4);
    driver.write("whole", "needs no operator");
    require("no election without the lost replica", !driver.state(1, "orders").hasLeader());
    driver.electUncleanly("orders");
    driver.write("orders", "after");

    requireEqual("orders", driver.read(1, "orders"), List.of("before", "missed", "after"));
    if (!driver.state(1, "moving").hasLeader()) {
      driver.electUncleanly("moving");
    }
    cluster.await("a leader", () -> driver.state(1, "moving").hasLeader());
    requireEqual(
        "moving", driver.read(driver.state(1, "moving").leader, "moving"), List.of("moved"));
    var names = cluster.node(4).metadataLogDir().list();
    require("the replaced metadata log", names.contains("metadata.replaced.1"));
    require(
        "a stray directory",
        names.stream().anyMatch(name -> name.startsWith("unknown-0") && name.endsWith("-stray")));
  }

  /** The old majority must not harm the recovered cluster, and must be able to rejoin. */
  private void recoverBesideOldMajority() throws IOException {
    driver.create("orders", 2, 3, 1, 4);
    driver.write("orders", "before");
    cluster.node(1).kill();
    cluster.node(4).kill();
    cluster.network.cut(cluster.hostOf(1), cluster.hostOf(2));
    cluster.network.cut(cluster.hostOf(1), cluster.hostOf(3));
    pause();
    driver.recover(1);
    // Broker 4 has an empty log, and at first reaches only the old quorum.
    cluster.runbook.rejoinQuorum(cluster.node(4), driver.stored(1).lineage());
    cluster.node(4).start();
    cluster.await("the old quorum to go on", () -> driver.state(2, "orders").isr.length == 2);
    requireEqual("a write on the old side", driver.produce(2, "orders", "old side"), Errors.NONE);
    raiseEpochOfOldQuorum();
    // The lost tail needs these records to survive the power losses below.
    List.of(2, 3).forEach(id -> cluster.node(id).machine().disk().writeBack());
    require("no metadata from the old quorum", driver.image(4).isEmpty());
    driver.startNode(1);
    cluster.awaitReady();
    driver.electUncleanly("orders");
    driver.write("orders", "after");
    int epoch = driver.status(1).lastEpoch();
    require("a higher epoch on the old side", driver.status(2).lastEpoch() > epoch);

    pause();
    cluster.network.heal();
    cluster.await("the old voters to stop", () -> driver.superseded.containsAll(List.of(2, 3)));
    requireEqual("the stopped nodes", List.copyOf(driver.superseded), List.of(2, 3));
    requireEqual("the recovered epoch", driver.status(1).lastEpoch(), epoch);
    restartOldVotersOutOfReach();
    pause();
    driver.rejoinOnceStopped(2);
    pause();
    driver.rejoinOnceStopped(3);
    cluster.await("a full ISR", () -> driver.state(1, "orders").isr.length == 4);
    cluster.scheduler.runForMs(5_000);
    requireEqual("the number of voters", driver.stored(1).voters().size(), 3);
    cluster.node(1).kill();
    cluster.await(
        "another controller to fence node 1", () -> driver.image(4).cluster().broker(1).fenced());
    driver.write("orders", "grown");

    requireEqual("orders", driver.read(2, "orders"), List.of("before", "after", "grown"));
    require(
        "a lost tail",
        cluster.node(2).directoryOf("orders-0").list().stream()
            .anyMatch(name -> name.endsWith(FileNames.LOST_TAIL)));
  }

  /** Their service manager starts them again, while no recovered controller can stop them. */
  private void restartOldVotersOutOfReach() {
    driver.superseded.clear();
    for (int id : List.of(2, 3)) {
      cluster.network.cut(cluster.hostOf(1), cluster.hostOf(id));
      if (randomness.chance(50)) {
        cluster.node(id).powerLoss();
      }
      cluster.runbook.startAfterExit(cluster.node(id));
    }
    cluster.await("the old voters to stay out", () -> driver.superseded.size() == 2);
    cluster.network.heal();
  }

  /** Stands for an old quorum that has held more elections than the recovery has skipped. */
  private void raiseEpochOfOldQuorum() throws IOException {
    for (int id : List.of(2, 3)) {
      cluster.node(id).kill();
      cluster
          .node(id)
          .directoryOf("__cluster_metadata-0")
          .writeAtomically(
              "quorum-state", "{\"leaderEpoch\":10500}".getBytes(StandardCharsets.UTF_8));
    }
    cluster.node(2).start();
    driver.startNode(3);
  }
}
