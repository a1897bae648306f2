package dev.tidemark.matrix;

import dev.tidemark.process.Installation;
import dev.tidemark.process.LinkedNetwork;
import dev.tidemark.process.NodeCluster;
import dev.tidemark.process.NodeUnderTest;
import dev.tidemark.process.TieredCluster;
import dev.tidemark.server.s3.SeaweedFs;
import java.io.IOException;
import java.io.InputStream;
import java.io.UncheckedIOException;
import java.net.URI;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Map;
import java.util.TreeMap;
import java.util.regex.Pattern;
import org.apache.kafka.clients.admin.Admin;

/** A cluster of Tidemark with a bucket, and a directory for link files. */
final class TidemarkNodes implements Cluster {
  private static final Pattern FETCHES =
      Pattern.compile("totalfetchrequests_total\\{[^}]*topic=\"([^\"]+)\"[^}]*} (\\d+)");

  private final Path linkFiles = Installation.get().newDirectory("links");
  private final Path output;
  private final NodeCluster nodes;

  TidemarkNodes(SeaweedFs store, Path output) throws Exception {
    this.output = output;
    nodes =
        NodeCluster.startLinked(
            NODES.size(),
            SHARED_CONFIGS
                + TieredCluster.configs(store, "matrix")
                + "log.initial.task.delay.ms=0\ntidemark.link.config.dir=%s\n"
                    .formatted(linkFiles));
  }

  /** Runs a command line that must succeed. */
  void run(String line) {
    nodes.command(line).requireSuccess();
  }

  /** Makes a mirror of the source's topic. */
  void follow(String sourceServers, String topic) throws IOException {
    Files.writeString(linkFiles.resolve("source.properties"), "bootstrap.servers=" + sourceServers);
    run(
        "link create source --topics %s --source-bootstrap-server %s"
            .formatted(topic, sourceServers));
  }

  /** By topic, how often consumers have fetched its partitions from the running brokers. */
  Map<String, Long> fetches() throws IOException {
    Map<String, Long> counts = new TreeMap<>();
    for (NodeUnderTest node : nodes.nodes()) {
      URI metrics = URI.create("http://" + node.httpAddress().orElseThrow() + "/metrics");
      try (InputStream in = metrics.toURL().openStream()) {
        FETCHES
            .matcher(new String(in.readAllBytes(), StandardCharsets.UTF_8))
            .results()
            .forEach(one -> counts.merge(one.group(1), Long.valueOf(one.group(2)), Long::sum));
      }
    }
    return counts;
  }

  @Override
  public String bootstrap() {
    return nodes.bootstrap();
  }

  @Override
  public Admin admin() {
    return nodes.admin();
  }

  @Override
  public LinkedNetwork links() {
    return nodes.links();
  }

  @Override
  public void start(int id) throws IOException {
    nodes.node(id).start();
  }

  @Override
  public void stop(int id) throws Exception {
    nodes.node(id).stop();
  }

  @Override
  public void kill(int id) throws InterruptedException {
    nodes.node(id).kill();
  }

  @Override
  public void close() {
    nodes.close();
    try {
      Files.writeString(output.resolve("nodes.log"), nodes.logs());
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }
}
