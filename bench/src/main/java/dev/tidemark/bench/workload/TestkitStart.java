package dev.tidemark.bench.workload;

import dev.tidemark.bench.rig.Rig;
import java.io.File;
import java.util.Collections;
import java.util.List;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/** How fast the testkit starts a cluster. The timing itself is in the testkit's StartTimes. */
final class TestkitStart extends Workload {
  TestkitStart() {
    super(
        "testkit",
        Subject.CHECKOUT,
        null,
        """
        Each round is a new JVM without flags or a logger, which starts six clusters in turn. A
        start runs from the builder to the first acknowledged record.
        """);
  }

  @Override
  void run(Trial trial) throws Exception {
    String classPath =
        Stream.concat(
                Stream.of(trial.checkout.testkit(trial.rig)),
                Stream.of(System.getProperty("java.class.path").split(File.pathSeparator, -1))
                    .filter(jar -> jar.matches(".*/slf4j-(api|nop)-[^/]*")))
            .collect(Collectors.joining(File.pathSeparator));
    for (int round = 0; round < trial.sizing.rounds(5); round++) {
      measure(trial, classPath, "One broker", "1");
      measure(trial, classPath, "Three brokers", "3");
    }
  }

  private static void measure(Trial trial, String classPath, String title, String brokers)
      throws Exception {
    String main = "dev.tidemark.testkit.StartTimes";
    List<Double> startsMs =
        trial
            .rig
            .run(Rig.jdkTool("java"), "-cp", classPath, main, brokers, "6")
            .lines()
            .filter(line -> line.matches("\\d+ \\d+"))
            .map(line -> Double.valueOf(line.substring(0, line.indexOf(' '))))
            .toList();
    trial.record(title + ", first start in a JVM, ms", startsMs.get(0));
    trial.record(title + ", slowest of the next five, ms", Collections.max(startsMs.subList(1, 6)));
  }
}
