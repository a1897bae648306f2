package dev.tidemark.server.metrics;

import static dev.tidemark.server.survey.MirrorReports.copying;
import static dev.tidemark.server.survey.MirrorReports.failing;
import static dev.tidemark.server.survey.MirrorReports.leader;
import static dev.tidemark.server.survey.MirrorReports.snapshot;
import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import dev.tidemark.link.MirrorProblem;
import dev.tidemark.link.MirrorStatus;
import dev.tidemark.link.SyncStatus;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.util.List;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Test;

class LinkMetricsTest {
  private static final String LABELS = "{link=\"east\",partition=\"0\",topic=\"orders\"} ";

  /** The local high watermark is 100. */
  private static List<String> samples(@Nullable MirrorStatus mirror, SyncStatus... syncs)
      throws IOException {
    Scrape scrape = new Scrape();
    ReplicationMetrics.addTo(scrape, snapshot(List.of(syncs), leader("orders", 100, mirror)));
    ByteArrayOutputStream out = new ByteArrayOutputStream();
    scrape.writeTo(out);
    return out.toString(UTF_8).lines().filter(line -> line.startsWith("tidemark_link")).toList();
  }

  @Test
  void aMirrorReportsItsLagInOffsetsAndSeconds() throws IOException {
    assertThat(samples(copying(140, 2_500)))
        .containsExactlyInAnyOrder(
            "tidemark_link_copying" + LABELS + "1.0",
            "tidemark_link_lag_offsets" + LABELS + "40.0",
            "tidemark_link_lag_seconds" + LABELS + "2.5");
  }

  @Test
  void anUnknownLagIsAbsentRatherThanZero() throws IOException {
    assertThat(samples(failing(MirrorProblem.Kind.UNREACHABLE, -1, -1)))
        .containsExactly("tidemark_link_copying" + LABELS + "0.0");
  }

  @Test
  void aMirrorBeyondTheSourcesLastSeenEndHasNoNegativeLag() throws IOException {
    assertThat(samples(copying(90, 0))).contains("tidemark_link_lag_offsets" + LABELS + "0.0");
  }

  @Test
  void aSyncReportsItsProblemsAndTheAgeOfOffsetsThatItHasCopied() throws IOException {
    assertThat(
            samples(
                null,
                new SyncStatus("east", List.of(), 1_500),
                new SyncStatus("west", List.of("one", "two"), -1)))
        .containsExactlyInAnyOrder(
            "tidemark_link_sync_problems{link=\"east\"} 0.0",
            "tidemark_link_offsets_age_seconds{link=\"east\"} 1.5",
            "tidemark_link_sync_problems{link=\"west\"} 2.0");
  }

  @Test
  void anOrdinaryTopicHasNoLinkMetrics() throws IOException {
    assertThat(samples(null)).isEmpty();
  }
}
