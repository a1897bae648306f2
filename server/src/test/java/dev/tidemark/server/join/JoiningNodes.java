package dev.tidemark.server.join;

import static org.assertj.core.api.Assertions.assertThat;

import dev.tidemark.logdir.LogDirIdentity;
import dev.tidemark.server.fs.FileDirectory;
import dev.tidemark.server.node.BrokerProcess;
import dev.tidemark.server.node.JoiningStart;
import dev.tidemark.testing.Await;
import dev.tidemark.testing.FreePorts;
import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import java.util.concurrent.TimeUnit;
import java.util.stream.Collectors;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.common.Uuid;
import org.apache.kafka.common.utils.Utils;

/** Nodes in this JVM that start as {@code server} does. A machine has two ports and a disk. */
final class JoiningNodes {
  private static final int MACHINES = 7;

  final Map<String, String> shared = new HashMap<>();
  List<String> users = List.of();

  private final Path directory;
  private final List<Integer> ports;
  private final Map<Integer, BrokerProcess> running = new ConcurrentHashMap<>();
  private final ExecutorService starters = Executors.newCachedThreadPool();

  JoiningNodes(Path directory) throws IOException {
    this.directory = directory;
    this.ports = FreePorts.take(2 * MACHINES);
    shared.put("controller.listener.names", "CONTROLLER");
    shared.put("listener.security.protocol.map", "B:PLAINTEXT,CONTROLLER:PLAINTEXT");
    shared.put("tidemark.data.shards", "1");
  }

  String client(int machine) {
    return "127.0.0.1:" + ports.get(machine - 1);
  }

  String controller(int machine) {
    return "127.0.0.1:" + ports.get(MACHINES + machine - 1);
  }

  Path disk(int machine) {
    return directory.resolve("disk" + machine);
  }

  /** {@code lines} are KEY=VALUE. */
  Map<String, String> configs(int machine, String... lines) {
    Map<String, String> configs = new HashMap<>(shared);
    configs.put("log.dirs", disk(machine).toString());
    configs.put("listeners", "B://" + client(machine) + ",CONTROLLER://" + controller(machine));
    Arrays.stream(lines)
        .map(line -> line.split("=", 2))
        .forEach(pair -> configs.put(pair[0], pair[1]));
    return configs;
  }

  /** The result is the node id, once the node serves. */
  Future<Integer> launch(int machine, String... lines) {
    return starters.submit(() -> {
      Map<String, String> configs = JoiningStart.prepare(configs(machine, lines), users);
      running.put(machine, BrokerProcess.start(configs, false));
      return Integer.valueOf(configs.get("node.id"));
    });
  }

  int start(int machine, String... lines) throws Exception {
    return idOf(launch(machine, lines));
  }

  List<Integer> startTogether(String line, int... machines) throws Exception {
    List<Integer> ids = new ArrayList<>();
    for (Future<Integer> node :
        Arrays.stream(machines).mapToObj(machine -> launch(machine, line)).toList()) {
      ids.add(idOf(node));
    }
    return ids;
  }

  static int idOf(Future<Integer> node) throws Exception {
    return node.get(70, TimeUnit.SECONDS);
  }

  boolean isRunning(int machine) {
    return running.containsKey(machine);
  }

  void kill(int machine) throws Exception {
    running.remove(machine).kill();
  }

  void loseDisk(int machine) throws Exception {
    kill(machine);
    Utils.delete(disk(machine).toFile());
  }

  LogDirIdentity identity(int machine) throws IOException {
    return LogDirIdentity.read(new FileDirectory(disk(machine))).orElseThrow();
  }

  /** Waits until exactly the current disks of these machines vote. */
  void awaitVoters(Admin admin, int... machines) throws Exception {
    Set<Uuid> disks = new HashSet<>();
    for (int machine : machines) {
      disks.add(identity(machine).directoryId());
    }
    Await.until(
        "the votes of " + Arrays.toString(machines),
        () -> {
          try {
            return admin.describeMetadataQuorum().quorumInfo().get().voters().stream()
                .map(voter -> voter.replicaDirectoryId())
                .collect(Collectors.toSet())
                .equals(disks);
          } catch (ExecutionException e) {
            return false; // during an election
          }
        });
  }

  void killAll() throws Exception {
    starters.shutdownNow();
    assertThat(starters.awaitTermination(60, TimeUnit.SECONDS)).isTrue();
    for (BrokerProcess node : running.values()) {
      node.kill();
    }
  }
}
