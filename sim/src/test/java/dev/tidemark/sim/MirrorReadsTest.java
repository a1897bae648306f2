package dev.tidemark.sim;

import static dev.tidemark.sim.LinkedClusters.ALL;
import static dev.tidemark.sim.LinkedClusters.setLink;
import static dev.tidemark.sim.LinkedClusters.write;
import static org.assertj.core.api.Assertions.assertThat;

import dev.tidemark.metadata.LinkConfig;
import dev.tidemark.metadata.ReadConfig;
import java.io.IOException;
import org.apache.kafka.common.config.ConfigResource;
import org.apache.kafka.common.protocol.Errors;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

/** What readers learn from a mirror that has stopped copying. */
class MirrorReadsTest {
  private static final String T = "t";

  private LinkedClusters both;
  private ClusterDriver source;
  private ClusterDriver mirror;

  @BeforeEach
  void start() throws IOException {
    both = new LinkedClusters();
    source = both.source;
    mirror = both.mirror;
    source.create(T, ALL);
    both.createMirror(T);
    write(source, T, "a", "b");
    both.awaitEqual(T);
  }

  private void pause() {
    setLink(mirror, LinkConfig.RATE, "0");
    source.runForMs(2_000);
  }

  @Test
  void theHighWatermarkOfARecreatedTopicIsNoReadPoint() {
    mirror.configure(ConfigResource.Type.TOPIC, T, ReadConfig.MAX_STALENESS_MS, "0");
    pause();
    source.delete(T);
    source.create(T, ALL);
    assertThat(write(source, T, "x")).isEqualTo(Errors.NONE);

    var fetched = (ClusterDriver.Fetched) mirror.awaitResult(mirror.fetch(1, T, 0, 0, ""));

    assertThat(fetched.values()).as("%s", both.status(T)).isEmpty();
  }
}
