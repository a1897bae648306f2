package dev.tidemark.fault;

import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;

/**
 * Reads a topic with kcat. If kcat exits, as it does when it reaches no broker, a new one starts
 * from the beginning.
 */
final class KcatReader {
  private final Map<String, String> connection;
  private final List<String> arguments;
  private final List<Kcat> runs = new ArrayList<>();
  private final List<Polled> polled = new ArrayList<>();
  private final List<String> violations = new ArrayList<>();

  KcatReader(Map<String, String> connection, String topic) throws IOException {
    this.connection = connection;
    this.arguments =
        List.of(
            "-C",
            "-t",
            topic,
            "-o",
            "beginning",
            "-u",
            "-q",
            "-f",
            "%p %o %k\\n",
            "-X",
            "auto.offset.reset=error");
    keepReading();
  }

  /** Starts a new kcat if the last one has exited. */
  void keepReading() throws IOException {
    if (runs.isEmpty() || !runs.get(runs.size() - 1).isRunning()) {
      runs.add(new Kcat(connection, arguments));
    }
  }

  /** Stops reading. Call it before {@link #polled} and {@link #violations}. */
  void stop() throws IOException, InterruptedException {
    for (Kcat run : runs) {
      try (run) {
        if (run.isRunning()) {
          run.kill();
        } else if (!run.hasExpectedExit()) {
          violations.add("kcat gave up reading: " + run.errors());
        }
        parse(run.lines());
      }
    }
  }

  private void parse(List<String> lines) {
    Map<Integer, Long> next = new TreeMap<>();
    for (String line : lines) {
      String[] parts = line.split(" ", -1);
      int partition = Integer.parseInt(parts[0]);
      long offset = Long.parseLong(parts[1]);
      polled.add(new Polled(partition, next.getOrDefault(partition, 0L), offset, parts[2]));
      next.put(partition, offset + 1);
    }
  }

  int runs() {
    return runs.size();
  }

  /** The records read, in order. */
  List<Polled> polled() {
    return polled;
  }

  List<String> violations() {
    return violations;
  }
}
