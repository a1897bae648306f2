package dev.tidemark.bench.workload;

import dev.tidemark.bench.rig.Kafka;
import dev.tidemark.bench.rig.Librdkafka;
import dev.tidemark.bench.rig.Namespaces;
import dev.tidemark.bench.rig.Rig;
import dev.tidemark.bench.rig.Tidemark;
import java.io.File;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;

/** What applications see of network cuts. {@link CutRun} measures it in a private network. */
final class NetworkCuts extends Workload {
  NetworkCuts() {
    super(
        "network-cuts",
        Subject.ANY_BROKER,
        null,
        """
        Three nodes run in network namespaces, which needs root and iproute2. Two producers and two
        group consumers of each client library use a new topic of one partition for each event,
        with default configs and 20 records a second each. A leader, which also coordinates the
        groups, loses its packets to and from its peers for 180 s, while clients still reach it.
        A follower loses them for 15 s, and the pause is measured for 20 s after that. Then the
        controller ports are blocked, and after 10 s each producer also sends a record to a new
        topic. A pause is the longest time in which one of the clients has no record.
        `BENCH_PYTHONS` lists the Pythons with `confluent_kafka`, separated by colons; the default is the one from `.ci/install`.
        """);
  }

  @Override
  void run(Trial trial) throws Exception {
    Path directory = trial.rig.newDirectory("cuts");
    Path figures = directory.resolve("figures");
    Path log = trial.rig.log(directory.getFileName().toString());
    List<String> command = new ArrayList<>(Namespaces.isolated());
    command.addAll(List.of(Rig.jdkTool("java"), "-XX:+UseSerialGC", "-XX:TieredStopAtLevel=1"));
    command.addAll(List.of("-cp", System.getProperty("java.class.path"), CutRun.class.getName()));
    command.addAll(List.of(figures.toString(), log + ".d", String.valueOf(trial.sizing.scale())));
    command.add(pythons(trial));
    if (trial.product() instanceof Kafka kafka) {
      command.addAll(List.of(kafka.classPath(), kafka.logConfig().toString()));
    } else {
      command.add(((Tidemark) trial.product()).launcher());
    }
    int exitCode = trial.rig.start(command, log).waitFor();
    for (String line : Files.exists(figures) ? Files.readAllLines(figures) : List.<String>of()) {
      int tab = line.indexOf('\t');
      trial.record(line.substring(0, tab), Double.parseDouble(line.substring(tab + 1)));
    }
    if (exitCode != 0) {
      throw new IOException("The run in network namespaces failed; see " + log);
    }
  }

  private static String pythons(Trial trial) throws InterruptedException, IOException {
    String installed =
        System.getProperty("tidemark.checkout", ".") + "/.ci/tools/python/bin/python";
    String pythons = Objects.requireNonNullElse(System.getenv("BENCH_PYTHONS"), installed);
    for (String python : pythons.split(File.pathSeparator, -1)) {
      try {
        Librdkafka.versionOf(trial.rig, python);
      } catch (IOException e) {
        throw new IOException(
            python + " has no confluent_kafka; run .ci/install, or set BENCH_PYTHONS", e);
      }
    }
    return pythons;
  }
}
