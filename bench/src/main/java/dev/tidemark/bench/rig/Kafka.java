package dev.tidemark.bench.rig;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.stream.Stream;
import org.apache.kafka.common.utils.internals.AppInfoParser;

/** Apache Kafka's broker, in the version of the clients, with the JVM flags of its scripts. */
public record Kafka(String classPath, Path logConfig) implements Product {
  /** What Kafka's scripts pass to each of its programs. */
  static final List<String> COMMON_FLAGS =
      List.of(
          "-XX:+UseG1GC",
          "-XX:MaxGCPauseMillis=20",
          "-XX:InitiatingHeapOccupancyPercent=35",
          "-XX:+ExplicitGCInvokesConcurrent",
          "-XX:MaxInlineLevel=15",
          "-Djava.awt.headless=true");

  private static final List<String> JVM_FLAGS =
      Stream.concat(Stream.of("-Xms1G", "-Xmx1G"), COMMON_FLAGS.stream()).toList();

  /** Has Maven copy the broker's jars into the rig's home, unless an earlier run did. */
  public static Kafka resolve(Rig rig) throws IOException, InterruptedException {
    String classPath = classPath(rig, "kafka", "kafka_2.13", AppInfoParser.getVersion());
    return new Kafka(classPath, extractLogConfig(rig));
  }

  /** Returns the class path of one of Kafka's artifacts, whose jars are kept as {@code name}. */
  static String classPath(Rig rig, String name, String artifact, String version)
      throws IOException, InterruptedException {
    Path jars = rig.home().resolve(name + "-" + version);
    if (!Files.isDirectory(jars)) {
      Path work = rig.newDirectory(name);
      rig.run(
          "mvn",
          "-q",
          "-B",
          "-Daether.remoteRepositoryFilter.prefixes=false",
          "--file=" + Rig.extract("kafka-pom.xml", work),
          "dependency:copy-dependencies",
          "-Dkafka.artifact=" + artifact,
          "-Dkafka.version=" + version,
          "-DoutputDirectory=" + work.resolve("jars"));
      Files.move(work.resolve("jars"), jars);
    }
    return jars + "/*";
  }

  static Path extractLogConfig(Rig rig) throws IOException {
    return Rig.extract("kafka-log4j2.properties", rig.newDirectory("log4j"));
  }

  static List<String> logFlags(Path logConfig, Path log) {
    return List.of("-Dbench.log=" + log, "-Dlog4j2.configurationFile=" + logConfig);
  }

  @Override
  public String description() {
    return "Apache Kafka " + AppInfoParser.getVersion() + ", `" + String.join(" ", JVM_FLAGS) + "`";
  }

  /**
   * Sets replication factors and min ISR to the values that Tidemark derives from the number of
   * brokers.
   */
  @Override
  public Map<String, String> config(ClusterSpec spec) {
    String replicas = String.valueOf(spec.nodes());
    String minIsr = String.valueOf(Math.min(2, spec.nodes()));
    return Map.of(
        "default.replication.factor",
        replicas,
        "min.insync.replicas",
        minIsr,
        "offsets.topic.replication.factor",
        replicas,
        "transaction.state.log.replication.factor",
        replicas,
        "transaction.state.log.min.isr",
        minIsr,
        "share.coordinator.state.topic.replication.factor",
        replicas,
        "share.coordinator.state.topic.min.isr",
        minIsr);
  }

  @Override
  public boolean alwaysHasQuorum() {
    return true;
  }

  @Override
  public List<String> format(Path config) {
    return java(
        List.of("-XX:TieredStopAtLevel=1", "-XX:+UseSerialGC"),
        "kafka.tools.StorageTool",
        "format",
        "--config",
        config.toString());
  }

  @Override
  public List<String> server(Path config, Path log) {
    List<String> flags = new ArrayList<>(JVM_FLAGS);
    flags.addAll(logFlags(logConfig, log));
    return java(flags, "kafka.Kafka", config.toString());
  }

  List<String> java(List<String> flags, String... main) {
    return Stream.of(List.of(Rig.jdkTool("java"), "-cp", classPath), flags, List.of(main))
        .flatMap(List::stream)
        .toList();
  }
}
