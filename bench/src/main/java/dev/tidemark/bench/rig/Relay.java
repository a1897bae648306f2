package dev.tidemark.bench.rig;

import dev.tidemark.bench.load.DelayingProxy;
import dev.tidemark.bench.load.Endpoint;
import dev.tidemark.bench.load.Tasks;
import dev.tidemark.bench.load.Topic;
import java.io.IOException;
import java.net.ConnectException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.TimeUnit;
import java.util.function.ToIntFunction;
import java.util.stream.IntStream;

/** Three {@link RelayNode} processes. Closing kills them and deletes their data. */
public final class Relay implements AutoCloseable {
  private static final int NODES = 3;

  private final Rig rig;
  private final Path directory;
  private final List<Node> nodes = new ArrayList<>();
  private final List<Process> processes = new ArrayList<>();

  /** Allocates the ports, without starting the nodes. */
  public Relay(Rig rig) throws IOException {
    this.rig = rig;
    this.directory = rig.newDirectory("Relay");
    for (int id = 1; id <= NODES; id++) {
      nodes.add(Node.allocate(id, Endpoint.LOOPBACK, rig));
    }
  }

  /** Starts the nodes, and waits until they listen. */
  public void start() throws Exception {
    start(Node::replicationPort);
  }

  /** The same with {@code proxy} between the nodes. */
  public void start(DelayingProxy proxy) throws Exception {
    for (Node node : nodes) {
      proxy.listen(node.proxyPort(), node.replicationPort());
    }
    start(Node::proxyPort);
  }

  private void start(ToIntFunction<Node> followerPort) throws Exception {
    Path classes =
        Path.of(RelayNode.class.getProtectionDomain().getCodeSource().getLocation().toURI());
    for (Node node : nodes) {
      List<String> command = new ArrayList<>(List.of(Rig.jdkTool("java"), "-XX:+UseSerialGC"));
      command.addAll(List.of("-cp", classes.toString(), RelayNode.class.getName()));
      command.add(Files.createDirectory(data(node)).toString());
      command.add(String.valueOf(node.clientPort()));
      command.add(String.valueOf(node.replicationPort()));
      for (int i = 1; i < NODES; i++) {
        command.add(
            String.valueOf(followerPort.applyAsInt(nodes.get((node.id() - 1 + i) % NODES))));
      }
      processes.add(rig.start(command, log(node)));
    }
    for (Node node : nodes) {
      awaitListener(node);
    }
  }

  private void awaitListener(Node node) throws IOException, InterruptedException {
    long endNs = System.nanoTime() + TimeUnit.SECONDS.toNanos(Tasks.TIMEOUT_SECONDS);
    while (System.nanoTime() < endNs && processes.get(node.id() - 1).isAlive()) {
      try {
        RelayNode.connect(node.replicationPort()).close(); // the port that a node binds last
        return;
      } catch (ConnectException e) {
        Thread.sleep(20);
      }
    }
    throw new IOException("Relay node " + node.id() + " did not start; see " + log(node));
  }

  private Path data(Node node) {
    return directory.resolve("data-" + node.id());
  }

  private Path log(Node node) throws IOException {
    return rig.log(directory.getFileName() + "-node-" + node.id());
  }

  /** Returns a stand-in for a topic, whose leaders are spread as those of a real one. */
  public Topic topic(int partitions) {
    return new Topic(
        Topics.PREFIX + 0,
        IntStream.range(0, partitions)
            .mapToObj(index -> new Endpoint(nodes.get(index % NODES).clientPort(), null))
            .toList());
  }

  public Usage usage() throws IOException {
    return Usage.of(processes.stream().map(Process::pid).toList());
  }

  /** Deletes all files, and throws unless each node had stored exactly the acknowledged bytes. */
  public void purge(long acknowledgedBytes) throws IOException {
    for (Node node : nodes) {
      long stored = 0;
      try (var files = Files.newDirectoryStream(data(node))) {
        for (Path file : files) {
          stored += Files.size(file);
          Files.delete(file);
        }
      }
      if (stored != acknowledgedBytes) {
        throw new IOException(
            "Relay node %d has %d bytes, but %d were acknowledged"
                .formatted(node.id(), stored, acknowledgedBytes));
      }
    }
  }

  @Override
  public void close() {
    processes.forEach(Rig::kill);
    Rig.delete(directory);
  }
}
