package dev.tidemark.process;

import dev.tidemark.testing.Ran;
import java.util.ArrayList;
import java.util.List;

/** Runs one of Apache Kafka's own command line tools in a JVM of its own. */
public final class KafkaTool {
  private KafkaTool() {}

  public static Ran run(String input, String tool, String... args) throws Exception {
    return Ran.of(builder(tool, args), input).requireSuccess();
  }

  /** For a tool that does not exit by itself. */
  static ProcessBuilder builder(String tool, String... args) {
    List<String> command = new ArrayList<>();
    command.add(System.getProperty("java.home", "") + "/bin/java");
    command.add("-Xmx256m");
    command.add("-XX:TieredStopAtLevel=1");
    command.add("-XX:+UseSerialGC");
    command.add("-cp");
    command.add(System.getProperty("java.class.path", ""));
    command.add("org.apache.kafka.tools." + tool);
    command.addAll(List.of(args));
    return new ProcessBuilder(command);
  }
}
