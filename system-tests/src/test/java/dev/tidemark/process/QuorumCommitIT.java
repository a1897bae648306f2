package dev.tidemark.process;

import static org.assertj.core.api.Assertions.assertThat;

import dev.tidemark.cli.CommandUnderTest;
import dev.tidemark.testing.Needed;
import dev.tidemark.testing.Ran;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import org.apache.kafka.clients.consumer.KafkaConsumer;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.serialization.StringDeserializer;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestInstance;

/** The commands for quorum commit, and its epoch markers as real clients and tools see them. */
@Tag("slow")
@Tag("cluster")
@TestInstance(TestInstance.Lifecycle.PER_CLASS)
class QuorumCommitIT {
  private NodeCluster cluster;

  @BeforeAll
  void start() throws Exception {
    cluster = NodeCluster.start(3);
  }

  @AfterAll
  void stop() {
    cluster.close();
  }

  private CommandUnderTest run(String line) {
    return cluster.command(line);
  }

  @Test
  void errorsNameTheirRemedy() {
    assertThat(run("topic create bad --commit any:0").err()).contains("isr, majority, or any:K");
    assertThat(run("topic create bad --commit any:2").err()).contains("at least 4, not 3");
    assertThat(run("topic create bad --commit majority --replication-factor 2").err())
        .contains("at least 3, not 2");
    assertThat(run("topic create bad --commit majority --config min.insync.replicas=3").err())
        .contains("only one of them");
    assertThat(run("topic create bad --config tidemark.commit.slack=2").err())
        .contains("need 4 replicas");
    assertThat(run("topic list").requireSuccess().out()).doesNotContain("bad");
  }

  @Test
  void aNewClusterHasTheFeatureLevel() {
    assertThat(run("feature list").out()).containsPattern("tidemark.version +6 +6");
    assertThat(run("feature upgrade").requireSuccess().out()).contains("level 6");
  }

  @Test
  void clientsAndToolsSkipTheMarkersOfEachSwitch() throws Exception {
    run("topic create orders --commit majority").requireSuccess();
    produce("a");
    assertThat(run("topic describe orders").out()).contains("commit majority");
    run("topic alter orders --commit isr").requireSuccess();
    produce("b");
    assertThat(run("topic describe orders --format json").out())
        .contains("\"commit\" : \"isr\"")
        .doesNotContain("tidemark.commit");
    run("topic alter orders --commit any:1").requireSuccess();

    assertJavaConsumersReachTheEnd();
    for (String options : List.of("", " --consistency linearizable")) {
      String command = "consume orders --from-beginning --max-messages 2" + options;
      assertThat(cluster.run(command.split(" ")).requireSuccess().out().lines())
          .containsExactly("a", "b");
    }
    int leader = cluster.describe("orders").partitions().get(0).leader().id();
    Path segment = cluster.node(leader).dataDir().resolve("orders-0/00000000000000000000.log");
    assertThat(
            KafkaTool.run("", "DumpLogSegments", "--files", segment.toString(), "--print-data-log")
                .out())
        .containsSubsequence("payload: a", "LeaderChange", "payload: b", "LeaderChange")
        .doesNotContain("isvalid: false");
    assertKcatReachesTheEnd();
  }

  private void produce(String value) {
    CommandUnderTest.against(cluster.bootstrap(), value + "\n", "produce orders").requireSuccess();
  }

  private void assertJavaConsumersReachTheEnd() throws Exception {
    TopicPartition partition = new TopicPartition("orders", 0);
    for (String isolation : List.of("read_uncommitted", "read_committed")) {
      Map<String, Object> config =
          Map.of(
              "bootstrap.servers",
              cluster.bootstrap(),
              "isolation.level",
              isolation,
              "auto.offset.reset",
              "earliest");
      try (var consumer =
          new KafkaConsumer<>(config, new StringDeserializer(), new StringDeserializer())) {
        consumer.assign(List.of(partition));
        List<String> read = new ArrayList<>();
        cluster.await(
            "the position after the last marker",
            () -> {
              consumer
                  .poll(Duration.ofMillis(100))
                  .forEach(one -> read.add(one.offset() + one.value()));
              return consumer.position(partition) == 4;
            });
        assertThat(read).containsExactly("0a", "2b");
      }
    }
  }

  private void assertKcatReachesTheEnd() throws Exception {
    Needed.of(Files.isExecutable(Path.of("/usr/bin/kcat")), "kcat (Debian: apt install kcat)");
    for (String isolation : List.of("read_uncommitted", "read_committed")) {
      String command =
          "/usr/bin/kcat -C -e -t orders -f %o%s, -X check.crcs=true -X isolation.level="
              + isolation
              + " -b "
              + cluster.bootstrap();
      assertThat(Ran.of(new ProcessBuilder(command.split(" ")), "").requireSuccess().out())
          .isEqualTo("0a,2b,");
    }
  }
}
