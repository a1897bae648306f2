package dev.tidemark.matrix;

import static org.assertj.core.api.Assertions.assertThat;

import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;

/** Finds consumers that spin, by the brokers' counts of fetches while nothing is written. */
final class IdleFetches {
  private static final Duration WINDOW = Duration.ofSeconds(5);

  /** No client's fetch waits for less by default. */
  private static final long MAX_WAIT_MS = 500;

  private IdleFetches() {}

  /**
   * Describes each log that is fetched more often than waiting consumers can. Brokers count by
   * topic, so the counts are for all clients together.
   */
  static List<String> excess(TidemarkNodes nodes, Traffic paused, Selection selection)
      throws Exception {
    long startNs = System.nanoTime();
    Map<String, Long> before = nodes.fetches();
    paused.continueFor(WINDOW);
    Map<String, Long> after = nodes.fetches();
    long waits = Duration.ofNanos(System.nanoTime() - startNs).toMillis() / MAX_WAIT_MS + 1;
    long allowed = waits * selection.clients().size();
    List<String> excess = new ArrayList<>();
    for (String topic : selection.topics()) {
      long count = after.getOrDefault(topic, 0L) - before.getOrDefault(topic, 0L);
      String text = "%s: %d idle fetches, of %d allowed".formatted(topic, count, allowed);
      IO.println(text);
      assertThat(after).as("the brokers' counts of fetches").containsKey(topic);
      if (count > allowed) {
        excess.add(text);
      }
    }
    return excess;
  }
}
