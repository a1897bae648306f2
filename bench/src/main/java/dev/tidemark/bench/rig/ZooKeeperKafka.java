package dev.tidemark.bench.rig;

import dev.tidemark.bench.load.Endpoint;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.HashMap;
import java.util.List;
import java.util.Map;

/** An older Apache Kafka for one cluster of one broker. Closing it ends its ZooKeeper. */
public record ZooKeeperKafka(Kafka jars, Process zooKeeper, int zooKeeperPort)
    implements Product, AutoCloseable {
  public static final String VERSION = "2.8.2";

  /** Resolves the jars, and starts ZooKeeper. */
  public static ZooKeeperKafka start(Rig rig) throws IOException, InterruptedException {
    var jars =
        new Kafka(
            Kafka.classPath(rig, "kafka", "kafka_2.13", VERSION), Kafka.extractLogConfig(rig));
    Path directory = rig.newDirectory("zookeeper");
    int port = rig.freePort();
    Path config =
        Files.write(
            directory.resolve("zookeeper.properties"),
            List.of(
                "dataDir=" + directory,
                "clientPortAddress=127.0.0.1",
                "clientPort=" + port,
                "admin.enableServer=false"));
    List<String> command =
        jars.java(
            List.of("-Xmx512M", "-Dzookeeper.jmx.log4j.disable=true"),
            "org.apache.zookeeper.server.ZooKeeperServerMain",
            config.toString());
    return new ZooKeeperKafka(jars, rig.start(command, rig.log("zookeeper")), port);
  }

  @Override
  public String description() {
    return "Apache Kafka " + VERSION + " with ZooKeeper";
  }

  @Override
  public Map<String, String> config(ClusterSpec spec) {
    Map<String, String> config = new HashMap<>(jars.config(spec));
    config.put("broker.id", "1");
    config.put("zookeeper.connect", Endpoint.LOOPBACK + ":" + zooKeeperPort);
    return config;
  }

  @Override
  public boolean alwaysHasQuorum() {
    return false;
  }

  /** The broker formats its log directory itself. */
  @Override
  public List<String> format(Path config) {
    return List.of("true");
  }

  @Override
  public List<String> server(Path config, Path log) {
    return jars.server(config, log);
  }

  @Override
  public void close() {
    Rig.kill(zooKeeper);
  }
}
