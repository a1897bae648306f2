package dev.tidemark.bench.workload;

import static java.nio.file.StandardOpenOption.APPEND;
import static java.nio.file.StandardOpenOption.CREATE;

import dev.tidemark.bench.load.Applications;
import dev.tidemark.bench.load.Applications.Events;
import dev.tidemark.bench.load.JavaApplications;
import dev.tidemark.bench.load.Topic;
import dev.tidemark.bench.rig.Cluster;
import dev.tidemark.bench.rig.ClusterSpec;
import dev.tidemark.bench.rig.Kafka;
import dev.tidemark.bench.rig.Librdkafka;
import dev.tidemark.bench.rig.Namespaces;
import dev.tidemark.bench.rig.Product;
import dev.tidemark.bench.rig.Rig;
import dev.tidemark.bench.rig.Tidemark;
import java.io.File;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.concurrent.Callable;

/**
 * Measures {@link NetworkCuts} for one product. It is a process of its own, because a JVM cannot
 * move into a private network namespace.
 */
final class CutRun {
  private static final List<Integer> NODES = List.of(1, 2, 3);
  private static final int CLIENTS = 2;

  private final Rig rig;
  private final Cluster cluster;
  private final Namespaces network;
  private final Path figures;
  private final double scale;
  private final List<String> pythons;
  private int groups;

  /** Starts a fault, given the partition's leader and the active controller. */
  @FunctionalInterface
  private interface Fault {
    void start(int leader, int controller, List<Applications> clients) throws Exception;
  }

  private CutRun(Rig rig, Product product, String[] args) throws Exception {
    this.rig = rig;
    this.figures = Path.of(args[0]);
    this.scale = Double.parseDouble(args[2]);
    this.pythons = List.of(args[3].split(File.pathSeparator, -1));
    this.network = new Namespaces(rig, NODES.size());
    this.cluster =
        new Cluster(rig, product, ClusterSpec.THREE_NODES.with(ClusterSpec.Listeners.NAMESPACED));
  }

  /**
   * The arguments are the file for the figures, the directory for logs, the scale, the Pythons, and
   * then either Tidemark's launcher or Kafka's class path and log config.
   */
  public static void main(String[] args) throws Exception {
    Product product =
        args.length == 5 ? new Tidemark(args[4], "") : new Kafka(args[4], Path.of(args[5]));
    try (Rig rig = new Rig(Path.of(args[0]).resolveSibling("home"), Path.of(args[1]))) {
      new CutRun(rig, product, args).run();
    }
  }

  private void run() throws Exception {
    cluster.start(network::enter);
    measure("Leader cut off", false, 180, (leader, controller, clients) -> isolate(leader));
    measure(
        "Leader cut off one way",
        false,
        180,
        (leader, controller, clients) -> {
          for (int peer : peersOf(leader)) {
            network.drop(peer, leader);
          }
        });
    measure(
        "Leader cut off from the controller",
        false,
        180,
        (leader, controller, clients) -> cut(leader, controller));
    measure("Active controller cut off", true, 180, (leader, same, clients) -> isolate(leader));
    measure(
        "A follower's cut has healed",
        true,
        20,
        (leader, same, clients) -> {
          isolate(cluster.next(leader));
          Trial.sleep(15);
          network.heal();
        });
    measure("No quorum and a new topic", false, 40, this::nameTopicWithoutQuorum);
  }

  private void nameTopicWithoutQuorum(int leader, int controller, List<Applications> clients)
      throws Exception {
    for (int node : NODES) {
      for (int peer : peersOf(node)) {
        network.dropToPort(node, cluster.node(peer).controllerPort());
      }
    }
    Trial.sleep(10);
    for (Applications one : clients) {
      one.sendTo("new-" + clients.indexOf(one));
    }
  }

  private static List<Integer> peersOf(int node) {
    return NODES.stream().filter(peer -> peer != node).toList();
  }

  private void isolate(int node) throws IOException, InterruptedException {
    for (int peer : peersOf(node)) {
      cut(node, peer);
    }
  }

  private void cut(int one, int other) throws IOException, InterruptedException {
    network.drop(one, other);
    network.drop(other, one);
  }

  private void measure(String title, boolean controllerLeads, double seconds, Fault fault)
      throws Exception {
    int controller = cluster.quorum().awaitAllVoters();
    int leader = controllerLeads ? controller : cluster.next(controller);
    Topic topic = retry(() -> cluster.topics().create(1, leader, Map.of()));
    List<Applications> clients = start(topic, leader);
    if (cluster.quorum().awaitAllVoters() != controller
        || !cluster.topics().byLeader(topic.partitions(), leader).containsKey(leader)) {
      throw new IOException("There was an election before \"" + title + "\"; use an idle machine");
    }
    fault.start(leader, controller, clients);
    long fromMs = System.currentTimeMillis();
    Trial.sleep(Math.max(10, seconds * scale));
    long toMs = System.currentTimeMillis();
    network.heal();
    cluster.topics().awaitIsr(topic.partitions(), controller, NODES.size());
    for (Applications one : clients) {
      one.stop();
      Events events = one.events();
      String row = title + ", " + one.library();
      record(row + ", producers' pause, s", pauseSeconds(events.acknowledged(), fromMs, toMs));
      record(row + ", consumers' pause, s", pauseSeconds(events.consumed(), fromMs, toMs));
      record(row + ", failed records", events.failed());
    }
  }

  private static double pauseSeconds(List<List<Long>> clients, long fromMs, long toMs) {
    return Events.longestPauseMs(clients, fromMs, toMs) / 1e3;
  }

  /** The previous event's broker may not be back yet. */
  private <T> T retry(Callable<T> step) throws Exception {
    List<T> result = new ArrayList<>();
    cluster.await("the cluster to recover", () -> result.add(step.call()));
    return result.get(0);
  }

  private List<Applications> start(Topic topic, int leader) throws Exception {
    List<Applications> clients = new ArrayList<>();
    clients.add(new JavaApplications(cluster.clients(), topic.name(), groupsAt(leader)));
    for (String python : pythons) {
      clients.add(new Librdkafka(rig, python, cluster, topic.name(), groupsAt(leader)));
    }
    for (Applications one : clients) {
      cluster.await("the clients of " + one.library(), () -> one.events().haveAllStarted());
    }
    Trial.sleep(3);
    return clients;
  }

  /** New group ids whose coordinator is {@code broker}, to which their partitions first return. */
  private List<String> groupsAt(int broker) throws Exception {
    List<String> found = new ArrayList<>();
    cluster.await(
        "groups on broker " + broker,
        () -> {
          String group = "group-" + groups++;
          if (cluster.coordinatorId(group, broker) == broker) {
            found.add(group);
          } else if (groups % 10 == 0) {
            cluster.electPreferredLeaders();
          }
          return found.size() == CLIENTS;
        });
    return found;
  }

  private void record(String title, double value) throws IOException {
    Files.writeString(figures, title + "\t" + value + "\n", CREATE, APPEND);
  }
}
