package dev.tidemark.server.metrics;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.util.List;
import org.junit.jupiter.api.Test;

class ScrapeTest {
  @Test
  void samplesOfOneNameAreGroupedAndLabelsAreEscaped() throws IOException {
    Scrape scrape = new Scrape();
    scrape.gauge("a_size", List.of(), 7);
    scrape.counter("b_total", List.of("x", "1"), 1);
    scrape.gauge("a_size", List.of("x", "\"}\n"), 8);
    scrape.summary("c", List.of(), new double[] {0.5}, new double[] {1.5}, 2, 3.5);
    ByteArrayOutputStream out = new ByteArrayOutputStream();
    scrape.writeTo(out);
    assertThat(out.toString(UTF_8))
        .startsWith(
"""
# TYPE a_size gauge
a_size 7.0
a_size{x="\\"}\\n"} 8.0
# TYPE b_total counter
b_total{x="1"} 1.0
# TYPE c summary
c{quantile="0.5"} 1.5
c_count 2
c_sum 3.5
""")
        .contains(
            "process_open_fds ",
            "process_cpu_seconds_total ",
            "jvm_memory_bytes_used{area=\"heap\"} ",
            "jvm_gc_collection_seconds_count{");
  }

  @Test
  void longGroupIdsGetShortLabelsThatStillDiffer() {
    String first = ReplicationMetrics.shorten("g".repeat(32_000) + 1);

    assertThat(first).hasSize(167).isNotEqualTo(ReplicationMetrics.shorten("g".repeat(32_000) + 2));
    assertThat(ReplicationMetrics.shorten(first)).isNotEqualTo(first);
    assertThat(ReplicationMetrics.shorten("g".repeat(255))).isEqualTo("g".repeat(255));
  }
}
