package dev.tidemark.sim;

import static dev.tidemark.sim.LinkedClusters.ALL;
import static dev.tidemark.sim.LinkedClusters.setLink;
import static dev.tidemark.sim.LinkedClusters.setState;
import static org.assertj.core.api.Assertions.assertThat;

import dev.tidemark.metadata.CommitConfig;
import dev.tidemark.metadata.LinkConfig;
import dev.tidemark.protocol.TopicLink;
import java.io.IOException;
import org.apache.kafka.common.Uuid;
import org.apache.kafka.common.config.ConfigResource;
import org.apache.kafka.common.protocol.Errors;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

/** The controller rejects the changes to links and mirrors that would break their promises. */
class LinkRulesTest {
  private static final String T = "t";

  private ClusterDriver source;
  private ClusterDriver mirror;

  @BeforeEach
  void start() throws IOException {
    LinkedClusters both = new LinkedClusters();
    source = both.source;
    mirror = both.mirror;
    source.create(T, ALL);
    both.createMirror(T);
  }

  private static Errors set(ClusterDriver cluster, String key, String value) {
    return cluster.configure(ConfigResource.Type.TOPIC, T, key, value);
  }

  @Test
  void aMirrorChangesOnlyByAPromotion() {
    assertThat(set(mirror, TopicLink.STATE, "fenced")).isEqualTo(Errors.INVALID_CONFIG);
    assertThat(set(mirror, TopicLink.STATE, null)).isEqualTo(Errors.INVALID_CONFIG);
    assertThat(set(mirror, TopicLink.ORIGIN, Uuid.ONE_UUID.toString()))
        .isEqualTo(Errors.INVALID_CONFIG);
    assertThat(set(mirror, TopicLink.FIRST_EPOCH, "5")).isEqualTo(Errors.INVALID_CONFIG);
    assertThat(set(mirror, CommitConfig.SLACK, "1")).isEqualTo(Errors.INVALID_CONFIG);

    setState(mirror, T, "writable");

    assertThat(mirror.state(T).leaderEpoch).isGreaterThanOrEqualTo(100_000);
    assertThat(set(mirror, TopicLink.STATE, "mirror")).isEqualTo(Errors.INVALID_CONFIG);
  }

  @Test
  void aLinkKeepsItsSourceAndOutlivesItsMirrors() {
    assertThat(setLink(mirror, LinkConfig.CLUSTER_ID, "another")).isEqualTo(Errors.INVALID_CONFIG);
    assertThat(setLink(mirror, LinkConfig.CLUSTER_ID, null)).isEqualTo(Errors.INVALID_CONFIG);
    assertThat(setLink(mirror, LinkConfig.TOPICS, "(")).isEqualTo(Errors.INVALID_CONFIG);
    assertThat(setLink(mirror, "sasl.jaas.config", "secret")).isEqualTo(Errors.INVALID_CONFIG);

    setState(mirror, T, "writable");

    assertThat(setLink(mirror, LinkConfig.CLUSTER_ID, null)).isEqualTo(Errors.NONE);
  }

  @Test
  void linksNeedLevelThree() {
    assertThat(source.setFeature("tidemark.version", 2)).isNotEqualTo(Errors.NONE);
    assertThat(setLink(source, LinkConfig.CLUSTER_ID, null)).isEqualTo(Errors.NONE);

    assertThat(source.setFeature("tidemark.version", 2)).isEqualTo(Errors.NONE);

    assertThat(set(source, TopicLink.STATE, "fenced")).isEqualTo(Errors.INVALID_CONFIG);
    assertThat(setLink(source, LinkConfig.CLUSTER_ID, "second")).isEqualTo(Errors.INVALID_CONFIG);
  }
}
