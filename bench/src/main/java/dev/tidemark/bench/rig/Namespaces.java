package dev.tidemark.bench.rig;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;

/**
 * A network namespace for each node, joined by a bridge in this process's namespace, which must be
 * a private one. Needs root and iproute2.
 *
 * <p>Packets are dropped by sending them to a hardware address that nobody has. As in a real cut,
 * the sender gets no error, and TCP retransmits with its backoff.
 */
public final class Namespaces {
  private static final String NOBODY = "02:00:00:00:00:ff";
  private static final int OWN_ID = 254;
  private static final int GATEWAY_ID = 253;

  private final Rig rig;
  private final Map<Integer, Long> pids = new TreeMap<>();
  private final List<List<String>> undo = new ArrayList<>();

  public Namespaces(Rig rig, int nodes) throws IOException, InterruptedException {
    this.rig = rig;
    rig.run(shell("ip link add hub type bridge; ip link set hub up; " + addressOf(OWN_ID, "hub")));
    for (int id = 1; id <= nodes; id++) {
      Process holder = rig.start(List.of("unshare", "--net", "sleep", "inf"), rig.log("namespace"));
      awaitOwnNamespace(holder);
      pids.put(id, holder.pid());
      rig.run(
          shell(
              "ip link add node%d type veth peer name eth0 netns %d; ip link set node%d master hub up"
                  .formatted(id, holder.pid(), id)));
      rig.run(
          inside(
              id,
              "ip link set lo up; ip link set eth0 up; %s; %s; ip route add default via %s table 9"
                  .formatted(addressOf(id, "eth0"), dropTo(GATEWAY_ID), host(GATEWAY_ID))));
    }
  }

  /** The command that runs another one in a new namespace, with only a loopback interface. */
  public static List<String> isolated() {
    return List.of("unshare", "--net", "sh", "-ec", "ip link set lo up; exec \"$@\"", "sh");
  }

  static String host(int id) {
    return "10.79.0." + id;
  }

  private static String addressOf(int id, String device) {
    return "ip addr add %s/24 dev %s".formatted(host(id), device);
  }

  private static String dropTo(int id) {
    return "ip neigh replace %s lladdr %s dev eth0 nud permanent".formatted(host(id), NOBODY);
  }

  private static void awaitOwnNamespace(Process holder) throws IOException, InterruptedException {
    Path own = Files.readSymbolicLink(Path.of("/proc/self/ns/net"));
    // Throws once the process has exited.
    while (Files.readSymbolicLink(Path.of("/proc/" + holder.pid(), "ns/net")).equals(own)) {
      Thread.sleep(10);
    }
  }

  private static List<String> shell(String script) {
    return List.of("sh", "-ec", script);
  }

  /** The command that runs another one in a node's namespace. */
  public List<String> enter(int id) {
    return List.of("nsenter", "--net", "--target", String.valueOf(pids.get(id)));
  }

  private List<String> inside(int id, String script) {
    List<String> command = new ArrayList<>(enter(id));
    command.addAll(shell(script));
    return command;
  }

  /** Drops the packets from one node to another. */
  public void drop(int from, int to) throws IOException, InterruptedException {
    rig.run(inside(from, dropTo(to)));
    undo.add(inside(from, "ip neigh del %s dev eth0".formatted(host(to))));
  }

  /** Drops the packets from a node to a port of the others. */
  public void dropToPort(int from, int port) throws IOException, InterruptedException {
    rig.run(inside(from, "ip rule add ipproto tcp dport %d table 9".formatted(port)));
    undo.add(inside(from, "ip rule del ipproto tcp dport %d table 9".formatted(port)));
  }

  public void heal() throws IOException, InterruptedException {
    for (List<String> command : undo) {
      rig.run(command);
    }
    undo.clear();
  }
}
