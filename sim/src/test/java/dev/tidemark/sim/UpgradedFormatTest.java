package dev.tidemark.sim;

import static org.assertj.core.api.Assertions.assertThat;

import dev.tidemark.logdir.LogDirIdentity;
import java.io.IOException;
import org.apache.kafka.common.protocol.Errors;
import org.junit.jupiter.api.Test;

class UpgradedFormatTest {
  @Test
  void brokersAndControllerOnlyNodesOfANewClusterHaveFormatFiveEvenIfTheLevelIsLowered()
      throws IOException {
    ClusterDriver cluster = new ClusterDriver(1, 2);
    assertThat(cluster.setFeature("tidemark.version", 4)).isEqualTo(Errors.NONE);
    for (int id = 1; id <= 3; id++) {
      var logDir = cluster.cluster().node(id).metadataLogDir();
      assertThat(LogDirIdentity.read(logDir).orElseThrow().formatVersion()).isEqualTo(5);
    }
  }
}
