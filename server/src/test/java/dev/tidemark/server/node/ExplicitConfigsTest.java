package dev.tidemark.server.node;

import static org.assertj.core.api.Assertions.assertThat;

import dev.tidemark.metadata.ClusterFeatures;
import dev.tidemark.metadata.MetadataBootstrap;
import dev.tidemark.testing.FreePorts;
import dev.tidemark.testing.LogLines;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.admin.FeatureUpdate;
import org.apache.kafka.clients.admin.NewTopic;
import org.apache.kafka.clients.admin.UpdateFeaturesOptions;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class ExplicitConfigsTest {
  @TempDir private Path folder;

  @Test
  void theFileSeedsMinIsrOnce() throws Exception {
    assertThat(minIsrOfNewTopic("3")).isEqualTo("3");
    try (LogLines log = new LogLines()) {
      assertThat(minIsrOfNewTopic("1")).isEqualTo("3");
      assertThat(log.with("the cluster's value 3 applies")).hasSize(1);
    }
  }

  @Test
  void aLoweredDefaultReplicationFactorIsLoggedIfTheTopicWillNotGrow() throws Exception {
    BrokerProcess broker =
        BrokerProcess.start(
            Map.of(
                "process.roles",
                "broker,controller",
                "node.id",
                "1",
                "controller.listener.names",
                "CONTROLLER",
                "listeners",
                "PLAINTEXT://127.0.0.1:0,CONTROLLER://127.0.0.1:" + FreePorts.take(1).get(0),
                "log.dirs",
                folder.toString()),
            true);
    try (LogLines log = new LogLines();
        Admin admin = Admin.create(Map.of("bootstrap.servers", "127.0.0.1:" + broker.port()))) {
      admin
          .createTopics(List.of(new NewTopic("grows", Optional.of(1), Optional.empty())))
          .all()
          .get();
      var downgrade =
          new FeatureUpdate(
              ClusterFeatures.UPGRADED_FORMAT_LEVEL, FeatureUpdate.UpgradeType.SAFE_DOWNGRADE);
      admin
          .updateFeatures(
              Map.of(MetadataBootstrap.TIDEMARK_FEATURE, downgrade), new UpdateFeaturesOptions())
          .all()
          .get();
      NewTopic lowered = new NewTopic("lowered", Optional.of(1), Optional.empty());
      admin.createTopics(List.of(lowered, new NewTopic("explicit", 1, (short) 1))).all().get();

      assertThat(log.with("gets replication factor 1 instead of 3"))
          .singleElement()
          .asString()
          .startsWith("Topic lowered");
    } finally {
      broker.stop();
    }
  }

  private String minIsrOfNewTopic(String inFile) throws Exception {
    BrokerProcess broker =
        BrokerProcess.start(
            Map.of(
                "listeners",
                "PLAINTEXT://127.0.0.1:0",
                "log.dirs",
                folder.toString(),
                "min.insync.replicas",
                inFile),
            true);
    try (Admin admin = Admin.create(Map.of("bootstrap.servers", "127.0.0.1:" + broker.port()))) {
      String topic = "t" + inFile;
      return admin
          .createTopics(List.of(new NewTopic(topic, 1, (short) 1)))
          .config(topic)
          .get()
          .get("min.insync.replicas")
          .value();
    } finally {
      broker.stop();
    }
  }
}
