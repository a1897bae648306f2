package dev.tidemark.testkit;

import dev.tidemark.testkit.spi.Engine;
import java.io.IOException;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;

/** Assigns each node of a cluster its id, roles, ports and configs. */
final class ClusterLayout {
  private static final int FIRST_CONTROLLER = 101;
  private static final String SECURITY = "security";

  /**
   * The builder's options.
   *
   * @param combined whether the first brokers are the voters
   * @param port broker 1's port; 0 for free ports
   * @param users the users besides the super user; null for a cluster without security
   */
  record Plan(
      int brokers,
      int voters,
      boolean combined,
      int port,
      List<String> racks,
      List<String> listeners,
      Map<String, String> configs,
      @Nullable List<String> users) {
    /** Whether the cluster is a single node, which has no controller listener. */
    boolean isStandalone() {
      return brokers == 1 && voters == 1;
    }
  }

  private final Plan plan;
  private final Engine engine;
  private final Path root;
  private final String clusterId;

  /** Chosen before any node starts, because each voter needs the addresses of the others. */
  private final List<Integer> voterPorts;

  private final String initialVoters;

  ClusterLayout(Plan plan, Path root, Engine engine) throws IOException {
    this.plan = plan;
    this.engine = engine;
    this.root = root;
    this.clusterId = engine.newId();
    this.voterPorts = freePorts(plan.isStandalone() ? 0 : plan.voters);
    List<String> voters = new ArrayList<>();
    for (int i = 0; i < voterPorts.size(); i++) {
      int id = (plan.combined ? 1 : FIRST_CONTROLLER) + i;
      voters.add("%d@127.0.0.1:%d:%s".formatted(id, voterPorts.get(i), engine.newId()));
    }
    this.initialVoters = String.join(",", voters);
  }

  Plan plan() {
    return plan;
  }

  String clusterId() {
    return clusterId;
  }

  Path root() {
    return root;
  }

  boolean isSecure() {
    return plan.users != null;
  }

  /** Returns a user's security configs. */
  Map<String, String> clientConfigs(String user) {
    return engine.clientConfigs(root.resolve(SECURITY), user);
  }

  Path logDir(int id) {
    return root.resolve("node-" + id);
  }

  /** Returns the dedicated controller nodes. */
  List<Member> controllers() throws IOException {
    List<Member> controllers = new ArrayList<>();
    for (int i = 0; !plan.combined && i < voterPorts.size(); i++) {
      int id = FIRST_CONTROLLER + i;
      controllers.add(
          new Member(
              id,
              ClusterNodes.CONTROLLER,
              voterPorts.get(i),
              configs(id, "controller"),
              clusterId,
              initialVoters,
              isSecure()));
    }
    return controllers;
  }

  Member broker(int id) throws IOException {
    boolean isVoter = plan.combined && id <= voterPorts.size();
    Map<String, String> configs =
        configs(id, isVoter || plan.isStandalone() ? "broker,controller" : "broker");
    if (!plan.racks.isEmpty()) {
      configs.put("broker.rack", plan.racks.get((id - 1) % plan.racks.size()));
    }
    int port = plan.port == 0 ? 0 : plan.port + id - 1;
    Member broker =
        new Member(
            id,
            isSecure() ? Member.NODES : ClusterNodes.CLIENTS,
            isSecure() ? 0 : port,
            configs,
            clusterId,
            isVoter ? initialVoters : "",
            isSecure());
    if (isSecure()) {
      broker.addListener(Member.USERS, port == 0 ? freePorts(1).get(0) : port);
    }
    List<Integer> ports = freePorts(plan.listeners.size());
    for (int i = 0; i < ports.size(); i++) {
      broker.addListener(plan.listeners.get(i), ports.get(i));
    }
    if (isVoter) {
      broker.addListener(ClusterNodes.CONTROLLER, voterPorts.get(id - 1));
    }
    return broker;
  }

  private Map<String, String> configs(int id, String roles) throws IOException {
    Map<String, String> all = new LinkedHashMap<>();
    all.put("offsets.topic.num.partitions", "5");
    all.put("group.initial.rebalance.delay.ms", "0");
    all.put("group.streams.initial.rebalance.delay.ms", "0");
    all.put("share.coordinator.state.topic.num.partitions", "5");
    // A follower may see a new partition before its leader does, and would then back off for a
    // second.
    all.put("replica.fetch.backoff.ms", "10");
    // Holds and steps edit one response at a time.
    all.put("tidemark.replica.fetch.max.in.flight", "1");
    // A follower must not go on appending after a hold or step has returned.
    all.put("tidemark.replica.fetch.buffer.bytes", "0");
    // What a simulated power loss takes must not depend on how much a test has written.
    all.put("tidemark.log.writeback.bytes", "0");
    // Tests that advance time rely on these values, and a test JVM has longer pauses than a server.
    all.put("broker.session.timeout.ms", "9000");
    // Tests that were written for earlier releases expect a leader to stop with its lease.
    all.put("tidemark.leader.lease", "strict");
    all.put("broker.heartbeat.interval.ms", "2000");
    all.put("transaction.state.log.num.partitions", "3");
    all.put("transaction.state.log.replication.factor", String.valueOf(Math.min(plan.brokers, 3)));
    all.put("transaction.state.log.min.isr", plan.brokers < 3 ? "1" : "2");
    all.put("transaction.abort.timed.out.transaction.cleanup.interval.ms", "200");
    if (plan.users != null) {
      List<String> saslListeners = new ArrayList<>();
      if (roles.contains("broker")) {
        saslListeners.add(Member.USERS);
        saslListeners.addAll(plan.listeners);
        all.put("inter.broker.listener.name", Member.NODES);
      }
      all.putAll(engine.secure(root.resolve(SECURITY), plan.users, saslListeners));
    }
    all.putAll(plan.configs);
    all.put("process.roles", roles);
    if (!plan.isStandalone()) {
      all.put("controller.listener.names", ClusterNodes.CONTROLLER);
      all.put(
          "controller.quorum.bootstrap.servers",
          voterPorts.stream().map(port -> "127.0.0.1:" + port).collect(Collectors.joining(",")));
    }
    all.put("log.dirs", logDir(id).toString());
    return all;
  }

  /**
   * Finds free ports. Keeps all sockets open until the last port is chosen, so that the ports are
   * distinct.
   */
  private static List<Integer> freePorts(int count) throws IOException {
    List<ServerSocket> sockets = new ArrayList<>();
    try {
      for (int i = 0; i < count; i++) {
        sockets.add(new ServerSocket(0, 1, InetAddress.getLoopbackAddress()));
      }
      return sockets.stream().map(ServerSocket::getLocalPort).toList();
    } finally {
      for (ServerSocket socket : sockets) {
        socket.close();
      }
    }
  }
}
