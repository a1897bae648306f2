package dev.tidemark.sim;

import static dev.tidemark.sim.StoryChecks.require;
import static dev.tidemark.sim.StoryChecks.requireEqual;
import static java.util.Objects.requireNonNull;

import dev.tidemark.controller.member.Admission;
import dev.tidemark.controller.member.AdmissionRequest;
import dev.tidemark.controller.member.Member;
import dev.tidemark.logdir.LogDirIdentity;
import dev.tidemark.metadata.ReplacedDirectories;
import dev.tidemark.protocol.AdminErrors;
import dev.tidemark.protocol.AdminRequests;
import dev.tidemark.quorum.QuorumAddress;
import dev.tidemark.quorum.QuorumVoter;
import dev.tidemark.virtual.SeededRandomness;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.function.Consumer;
import org.apache.kafka.common.config.ConfigResource;
import org.apache.kafka.common.message.BrokerRegistrationResponseData;
import org.apache.kafka.common.protocol.ApiKeys;
import org.apache.kafka.common.protocol.Errors;
import org.apache.kafka.metadata.BrokerRegistration;
import org.apache.kafka.metadata.Replicas;
import org.jspecify.annotations.Nullable;

/**
 * Starts a disk where or when the cluster does not expect it. The drawn node is one of the voters 2
 * and 3, either of which may be the active controller, or the broker 4.
 */
final class ReturningDisks {
  private static final int MAX_PAUSE_MS = 4_000;

  /** Longer than a session, and than a broker takes to delete a stray directory. */
  private static final int SETTLE_MS = 12_000;

  /** A start that waits for no lease. */
  private static final int PROMPT_START_MS = 2_000;

  private final SimulatedCluster cluster;
  private final SeededRandomness randomness;
  private final RecoveryDriver driver;
  private final ClusterNode original;
  private final ClusterNode twin;

  /** The messages with which nodes have exited, as they should. */
  private final List<String> exits = new ArrayList<>();

  enum Story {
    CLONE,
    MOVE,
    REPLACEMENT,
    MOVED_REPLICAS
  }

  ReturningDisks(long seed, @Nullable Consumer<String> lines) throws IOException {
    this.cluster = new SimulatedCluster(seed, lines);
    this.randomness = cluster.randomness("returning disks");
    this.driver = new RecoveryDriver(cluster, false, randomness.chance(33));
    this.original = cluster.node(2 + randomness.nextInt(3));
    this.twin = original.twinOn(cluster.newMachine("twin"));
  }

  /** Returns the nodes' failures, or throws at the first broken promise. */
  List<String> run() throws IOException {
    return run(Story.values()[randomness.nextInt(Story.values().length)]);
  }

  List<String> run(Story story) throws IOException {
    cluster.startAll();
    driver.create("orders", 1, original.id());
    driver.write(1, "orders", "before");
    switch (story) {
      case CLONE -> startClone();
      case MOVE -> moveToAnotherAddress();
      case REPLACEMENT -> returnAfterReplacement();
      case MOVED_REPLICAS -> returnAfterReassignment();
    }
    List<String> failures = new ArrayList<>(cluster.failures());
    failures.addAll(twin.failures());
    return failures;
  }

  /** The original keeps its registration, and gets it back after a restart. */
  private void startClone() throws IOException {
    boolean isCopiedWhileRunning = randomness.chance(50);
    if (!isCopiedWhileRunning) {
      stop(original);
    }
    twin.machine().disk().copyFrom(original.machine().disk());
    if (!isCopiedWhileRunning) {
      start(original);
    }
    if (randomness.chance(33)) {
      twin.advertise(original.host());
    }
    if (randomness.chance(50)) {
      cluster.network.cut(twin.host(), original.host());
      if (twin.isVoter() && randomness.chance(75)) {
        twin.startOnlyController();
      }
    }
    driver.write(1, "orders", "missed");
    long epoch = registration().epoch();
    expectExit(twin, "is a copy");
    twin.start();
    maybeFailOver();
    awaitExits(1);
    requireEqual("the original's broker epoch", registration().epoch(), epoch);
    require(
        "no voter at the clone's address",
        driver.stored(1).voters().stream().noneMatch(voter -> isAt(voter, twin)));

    stop(original);
    cluster.scheduler.runForMs(SETTLE_MS);
    cluster.runbook.startAfterExit(twin);
    awaitExits(2);
    start(original);
    requireServes(original, List.of("before", "missed"));
  }

  /** The same disk at another address waits only for a predecessor that may still serve. */
  private void moveToAnotherAddress() throws IOException {
    boolean shutsDown = randomness.chance(50);
    if (shutsDown) {
      stop(original);
      pause();
    } else {
      original.powerLoss();
    }
    twin.machine().disk().copyFrom(original.machine().disk());
    twin.start();
    require(
        "a start at the new address",
        cluster.scheduler.runUntil(twin::isReady, shutsDown ? PROMPT_START_MS : SETTLE_MS));
    requireServes(twin, List.of("before"));
  }

  /** The old disk gets the id neither beside its replacement, nor while that is down. */
  private void returnAfterReplacement() throws IOException {
    original.powerLoss();
    cluster.await("the fencing", () -> registration().fenced());
    cluster.scheduler.runForMs(MAX_PAUSE_MS);
    admitTwin();
    expectExit(original, "was replaced");
    if (randomness.chance(50)) {
      original.start();
      awaitExits(1);
      exits.clear();
    }
    start(twin);
    driver.write(1, "orders", "missed");
    cluster.scheduler.runForMs(SETTLE_MS); // for the voter change
    maybeFailOver();

    stop(twin);
    long epoch = registration().epoch();
    for (int starts = 1; starts <= 2; starts++) {
      pause();
      cluster.runbook.startAfterExit(original);
      awaitExits(starts);
    }
    requireEqual("the replacement's broker epoch", registration().epoch(), epoch);
    start(twin);
    requireServes(twin, List.of("before", "missed"));
  }

  /** The old disk is readmitted later than one fetch of the metadata log reaches. */
  List<String> runLateReadmission() throws IOException {
    cluster.startAll();
    driver.create("orders", 1, original.id());
    driver.write(1, "orders", "before");
    original.powerLoss();
    cluster.await("the fencing", () -> registration().fenced());
    cluster.scheduler.runForMs(MAX_PAUSE_MS);
    admitTwin();
    for (int i = 0; i < 100; i++) {
      configure("filler", i + "x".repeat(30_000));
    }
    configure(ReplacedDirectories.key(original.id()), null);
    original.start();
    cluster.scheduler.runForMs(SETTLE_MS);
    if (cluster.failures().isEmpty()) {
      requireServes(original, List.of("before"));
    }
    return cluster.failures();
  }

  private void configure(String key, @Nullable String value) {
    var request = AdminRequests.alterConfig(ConfigResource.Type.BROKER, "", key, value);
    var response =
        requireNonNull(cluster.tryCall(1, ApiKeys.INCREMENTAL_ALTER_CONFIGS, 1, request));
    requireEqual("setting " + key, AdminErrors.first(response), Errors.NONE);
  }

  /** Of two replicas that have moved meanwhile, only the one with records of its own is kept. */
  private void returnAfterReassignment() throws IOException {
    int spare = original.id() == 4 ? 2 : 4;
    driver.create("ahead", original.id(), 1);
    driver.write(1, "ahead", "before");
    stop(cluster.node(1));
    cluster.scheduler.runForMs(MAX_PAUSE_MS);
    requireEqual("a write", driver.produce(original.id(), "ahead", "only here", 1), Errors.NONE);
    original.kill();
    start(cluster.node(1));
    cluster.await("the fencing", () -> registration().fenced());
    cluster.await("another leader", () -> driver.state(1, "ahead").leader == 1);
    for (String topic : List.of("orders", "ahead")) {
      requireEqual("the reassignment", cluster.reassign(1, topic, List.of(1, spare)), Errors.NONE);
      cluster.await(
          "the move", () -> !Replicas.contains(driver.state(1, topic).replicas, original.id()));
    }
    start(original);
    if (randomness.chance(50)) {
      pause();
      original.machine().disk().writeBack();
      original.powerLoss();
      start(original);
    }
    driver.write(1, "ahead", "after");
    driver.write(1, "ahead", "beyond the stray's end");
    cluster.scheduler.runForMs(SETTLE_MS);
    List<String> left =
        original.metadataLogDir().list().stream()
            .filter(name -> name.startsWith("orders-0") || name.startsWith("ahead-0"))
            .toList();
    require("only the stray of ahead-0, but found " + left, left.size() == 1);
    requireEqual(
        left.get(0),
        StoryChecks.valuesIn(original.metadataLogDir().directory(left.get(0))),
        List.of("before", "only here"));
  }

  /** Sends the request of {@code server --replace}. */
  private void admitTwin() throws IOException {
    Member node =
        new Member(
            AdmissionRequest.NO_ID,
            LogDirIdentity.read(twin.metadataLogDir()).orElseThrow().directoryId(),
            new QuorumAddress(twin.host(), ClusterNode.PORT),
            twin.isVoter() ? new QuorumAddress(twin.host(), ClusterNode.CONTROLLER_PORT) : null,
            twin.isVoter());
    var request = new AdmissionRequest(node, AdmissionRequest.NO_ID, "" + twin.id(), List.of());
    var sent =
        cluster.send(
            cluster.controller(1),
            ClusterNode.CONTROLLER_PORT,
            ApiKeys.BROKER_REGISTRATION,
            AdmissionRequest.VERSION,
            request.encode());
    cluster.await("the response", () -> !sent.isPending());
    Admission admission =
        Admission.decode((BrokerRegistrationResponseData) requireNonNull(sent.response()));
    requireEqual(admission.text(), admission.error(), Errors.NONE);
  }

  private static boolean isAt(QuorumVoter voter, ClusterNode node) {
    return voter.address() != null && voter.address().host().equals(node.host());
  }

  private void maybeFailOver() {
    if (randomness.chance(50)) {
      cluster.scheduler.runForMs(randomness.nextInt(MAX_PAUSE_MS / 4));
      for (ClusterNode node : cluster.all()) {
        if (node.id() != original.id() && node.leadsQuorum()) {
          node.kill();
          start(node);
          return;
        }
      }
    }
  }

  private void requireServes(ClusterNode node, List<String> earlier) throws IOException {
    requireEqual(
        "the registered host",
        requireNonNull(registration().listeners().get("PLAINTEXT")).host(),
        node.host());
    cluster.await(
        "a full ISR",
        () -> driver.state(1, "orders").isr.length == 2 && driver.state(1, "orders").hasLeader());
    requireEqual("orders", StoryChecks.valuesIn(node.directoryOf("orders-0")), earlier);
  }

  private void expectExit(ClusterNode node, String text) {
    node.reportFatalErrorsTo(reason -> reason.contains(text) && exits.add(reason));
  }

  private void awaitExits(int count) {
    cluster.await("exit " + count + " of the disk that must stay out", () -> exits.size() == count);
  }

  private BrokerRegistration registration() {
    return requireNonNull(driver.image(1).cluster().broker(original.id()));
  }

  private void start(ClusterNode node) {
    node.start();
    cluster.await(node.host() + " to start", node::isReady);
  }

  private void stop(ClusterNode node) {
    node.stop();
    cluster.await(node.host() + " to stop", node::isStopped);
  }

  private void pause() {
    cluster.scheduler.runForMs(randomness.nextInt(MAX_PAUSE_MS));
  }
}
