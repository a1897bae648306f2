package dev.tidemark.api;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.ArrayList;
import java.util.List;
import java.util.function.Consumer;
import org.junit.jupiter.api.Test;

class PendingResultsTest {
  @Test
  void completesOnceWithResultsInRequestOrder() {
    List<String> results = new ArrayList<>();
    List<String> responses = new ArrayList<>();
    PendingResults pending = new PendingResults(() -> responses.add(String.join("", results)));
    pending.nextIn(results).accept("a");
    Consumer<String> late = pending.nextIn(results);
    pending.nextIn(results).accept("c");
    pending.allRequested();
    assertThat(responses).isEmpty();
    late.accept("b");
    assertThat(responses).containsExactly("abc");
  }
}
