package dev.tidemark.process;

import static org.assertj.core.api.Assertions.assertThat;

import com.fasterxml.jackson.databind.ObjectMapper;
import dev.tidemark.cli.CommandUnderTest;
import dev.tidemark.testing.Http;
import dev.tidemark.testing.Needed;
import dev.tidemark.testing.Ran;
import java.io.IOException;
import java.io.InputStream;
import java.nio.file.Files;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.apache.kafka.clients.admin.NewTopic;
import org.apache.kafka.clients.consumer.OffsetAndMetadata;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.serialization.StringSerializer;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/**
 * How faults in three real processes appear to an operator. Broker 2 leads, and broker 1 is
 * watched.
 */
@Tag("slow")
@Tag("console")
class MonitoringIT {
  private final List<String> targets = new ArrayList<>();

  @Test
  void theRulesPassTheirUnitTests() throws Exception {
    Needed.program("promtool");
    assertThat(
            Ran.of(
                    new ProcessBuilder(
                        "promtool", "test", "rules", Prometheus.DEPLOY + "/rules.test.yml"),
                    "")
                .requireSuccess()
                .out())
        .contains("SUCCESS");
  }

  @Test
  void aFrozenFollowerAndAKilledLeaderShowInMetricsDoctorAndDashboard() throws Exception {
    Needed.program("prometheus");
    Browser.require();
    try (NodeCluster cluster =
        NodeCluster.start(
            3,
            "tidemark.http.listener=127.0.0.1:0\noffsets.topic.num.partitions=1\nbroker.session.timeout.ms=9000")) {
      for (NodeUnderTest node : cluster.nodes()) {
        targets.add("127.0.0.1:" + node.log().replaceAll("(?s).*HTTP port (\\d+).*", "$1"));
      }
      try (Prometheus prometheus = new Prometheus(targets)) {
        checkHealthy(cluster, prometheus);
        checkFrozenFollower(cluster, prometheus);
        checkKilledLeader(cluster, prometheus);
      }
    }
  }

  private void checkHealthy(NodeCluster cluster, Prometheus prometheus) throws Exception {
    cluster
        .admin()
        .createTopics(List.of(new NewTopic("orders", Map.of(0, List.of(2, 3, 1)))))
        .all()
        .get();
    produce(cluster, "all");
    cluster
        .admin()
        .alterConsumerGroupOffsets(
            "a \"group\"\n", Map.of(new TopicPartition("orders", 0), new OffsetAndMetadata(0)))
        .all()
        .get();
    prometheus.await("tidemark_group_lag_offsets{group='a \"group\"\\n'} == 1");
    prometheus.await("count(tidemark_quorum_lag_offsets) == 3");
    prometheus.await("kafka_network_requestmetrics_requests_total{request='FetchFollower'} > 0");
    List<String> queries =
        new ObjectMapper()
            .readTree(Prometheus.DEPLOY.resolve("grafana-dashboard.json").toFile())
            .findValuesAsText("expr");
    assertThat(queries).isNotEmpty();
    for (String query : queries) {
      prometheus.await(
          query
              .replace("$job", "tidemark")
              .replace("$topic", ".*")
              .replace("$__rate_interval", "1m"));
    }
    // This cluster has no link, backup or bucket. LinkMetricsTest, BackupAgeTest and
    // TieredStorageIT check those names.
    Matcher metric =
        Pattern.compile("(kafka|tidemark)_(?!finding_rank|link_|backup_|remote_)\\w+")
            .matcher(Files.readString(Prometheus.DEPLOY.resolve("rules.yml")));
    while (metric.find()) {
      prometheus.await(metric.group());
    }
    assertThat(Http.send("POST", dashboard() + "api/dev/kill?broker=2", new byte[0]).statusCode())
        .as("a server has no buttons")
        .isEqualTo(404);
  }

  private void checkFrozenFollower(NodeCluster cluster, Prometheus prometheus) throws Exception {
    cluster.node(3).freeze();
    produce(cluster, "1");
    Browser.run(
        "shows.cjs",
        dashboard(),
        "^(Not responding|Fenced)$",
        "^lag 1 · ",
        "Broker 3 left the ISR");
    prometheus.await("tidemark_follower_lag_offsets{topic='orders',follower='3'} == 1");
    prometheus.await("tidemark_follower_last_fetch_age_seconds{follower='3'} > 5");
    prometheus.await("ALERTS{alertname='TidemarkApplyBelowWriteRate',follower='3'}");
    assertThat(doctor(cluster)).contains("broker-fenced broker 3", "apply-below-write orders-0");
    prometheus.await("kafka_cluster_partition_insyncreplicascount{topic='orders'} == 2");
    cluster.node(3).thaw();
    // Queries the leader, because the thawed broker's old metadata still has the full ISR.
    prometheus.await("kafka_cluster_partition_insyncreplicascount{topic='orders'} == 3");
  }

  private void checkKilledLeader(NodeCluster cluster, Prometheus prometheus) throws Exception {
    cluster.node(2).kill();
    Browser.run(
        "shows.cjs",
        dashboard() + "#filter=orders",
        "^Fenced$",
        "Broker 3 was elected leader",
        "Broker 2 left the ISR");
    prometheus.await("tidemark_partition_leader_epoch{topic='orders'} > 0");
    prometheus.await("tidemark_partition_recent_elections{topic='orders'} == 1");
    prometheus.await("ALERTS{alertname='TidemarkUnderReplicated',topic='orders'}");
    assertThat(doctor(cluster))
        .contains("broker-fenced broker 2")
        .doesNotContain("broker-fenced broker 3")
        .anyMatch(finding -> finding.startsWith("under-replicated"));
  }

  private String dashboard() {
    return "http://" + targets.get(0) + "/dashboard/";
  }

  private static void produce(NodeCluster cluster, String acks) throws Exception {
    try (var producer =
        new KafkaProducer<>(
            Map.of(
                "bootstrap.servers",
                cluster.node(2).bootstrap(),
                "acks",
                acks,
                "enable.metrics.push",
                false),
            new StringSerializer(),
            new StringSerializer())) {
      producer.send(new ProducerRecord<>("orders", "order")).get();
    }
  }

  private static List<String> doctor(NodeCluster cluster) throws IOException {
    String report =
        CommandUnderTest.run(
                InputStream.nullInputStream(),
                "doctor",
                "--format",
                "json",
                "--bootstrap-server",
                cluster.node(1).bootstrap())
            .out();
    return new ObjectMapper()
        .readTree(report)
        .required("findings")
        .valueStream()
        .map(finding -> finding.get("check").asText() + " " + finding.get("subject").asText())
        .toList();
  }
}
