package dev.tidemark.server.metrics;

import static org.assertj.core.api.Assertions.assertThat;

import dev.tidemark.server.node.BrokerProcess;
import dev.tidemark.server.node.FormatOptions;
import dev.tidemark.testing.Await;
import dev.tidemark.testing.FreePorts;
import dev.tidemark.testing.Http;
import java.lang.management.ManagementFactory;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import javax.management.MBeanServer;
import javax.management.ObjectName;
import org.apache.kafka.common.Uuid;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Real nodes have the metrics that monitoring for Kafka expects. */
class KafkaNamesTest {
  /**
   * What Strimzi's Kafka and KRaft dashboards query from a node. Each row is a prefix and its
   * endings.
   */
  private static final String QUERIED =
      """
      jvm_ memory_used_bytes gc_collection_seconds_sum gc_collection_seconds_count threads_current
      kafka_cluster_partition_ atminisr underminisr replicascount
      kafka_controller_controllerstats_ uncleanleaderelections_total
      kafka_controller_kafkacontroller_ activecontrollercount offlinepartitionscount
      kafka_log_log_ size
      kafka_network_socketserver_ networkprocessoravgidle_percent
      kafka_server_brokertopicmetrics_ bytesin_total bytesout_total messagesin_total
      kafka_server_brokertopicmetrics_total producerequests_total fetchrequests_total
      kafka_server_brokertopicmetrics_failed producerequests_total fetchrequests_total
      kafka_server_kafkarequesthandlerpool_ requesthandleravgidle_percent
      kafka_server_raftchannelmetrics_ incoming_byte_total outgoing_byte_total request_total response_total
      kafka_server_raftmetrics_ append_records_rate fetch_records_rate commit_latency_avg high_watermark
      kafka_server_raftmetrics_ current_state current_leader current_vote current_epoch log_end_offset
      kafka_server_replicamanager_ leadercount partitioncount underreplicatedpartitions
      kafka_server_socket_server_metrics_ connection_count
      """;

  private static final MBeanServer JMX = ManagementFactory.getPlatformMBeanServer();

  private final List<BrokerProcess> nodes = new ArrayList<>();
  private final FormatOptions format =
      new FormatOptions(Uuid.randomUuid().toString(), FormatOptions.Voters.DEFAULT, "");
  @TempDir Path directory;

  @AfterEach
  void stop() throws Exception {
    System.clearProperty("tidemark.jmx");
    nodes.forEach(BrokerProcess::crash);
    for (BrokerProcess node : nodes) {
      node.kill();
    }
    assertThat(JMX.queryNames(new ObjectName("kafka.log:*"), null)).isEmpty();
  }

  private BrokerProcess start(Map<String, String> more) throws Exception {
    Map<String, String> config = new HashMap<>(more);
    config.put("node.id", "" + (nodes.size() + 1));
    config.put("log.dirs", directory.resolve("node-" + nodes.size()).toString());
    config.put("tidemark.http.listener", "127.0.0.1:0");
    config.putIfAbsent("listeners", "PLAINTEXT://127.0.0.1:0");
    BrokerProcess node = BrokerProcess.start(config, format);
    nodes.add(node);
    return node;
  }

  private static String metrics(BrokerProcess node) throws Exception {
    return Http.get("http://127.0.0.1:" + node.httpPort() + "/metrics").body();
  }

  private static String writeAndCheckDashboards(BrokerProcess node) throws Exception {
    assertThat(
            Http.send(
                    "POST",
                    "http://127.0.0.1:" + node.httpPort() + "/v1/topics/t/records?timeout-ms=50000",
                    new byte[1])
                .statusCode())
        .isEqualTo(200);
    String[] scraped = {""};
    Await.until(
        "a scrape that the control shard joins in time",
        () -> {
          scraped[0] = metrics(node);
          return scraped[0].contains("raftmetrics");
        });
    String text = scraped[0];
    QUERIED
        .lines()
        .map(line -> line.split(" ", -1))
        .forEach(row ->
            Arrays.stream(row)
                .skip(1)
                .forEach(
                    ending -> assertThat(text).containsPattern("\n" + row[0] + ending + "[{ ]")));
    assertThat(text.contains("kafka_server_kafkaserver_linux_disk_write_bytes "))
        .isEqualTo(Files.isReadable(Path.of("/proc/self/io")));
    assertThat(text)
        .contains(
            "atminisr{partition=\"0\",topic=\"t\"} 1.0",
            "underminisr{partition=\"0\",topic=\"t\"} 0.0",
            "current_leader 1.0",
            "brokerstate 3.0");
    return text;
  }

  private static Object attribute(String name, String attribute) throws Exception {
    return JMX.getAttribute(new ObjectName(name), attribute);
  }

  @Test
  void aClusterReportsItsQuorumAndHasNoMBeansByDefault() throws Exception {
    String address = "127.0.0.1:" + FreePorts.take(1).get(0);
    Map<String, String> config =
        new HashMap<>(
            Map.of(
                "controller.listener.names",
                "CONTROLLER",
                "controller.quorum.bootstrap.servers",
                address,
                "process.roles",
                "controller",
                "listeners",
                "CONTROLLER://" + address));
    BrokerProcess controller = start(config);
    config.remove("listeners");
    config.put("process.roles", "broker");
    BrokerProcess broker = start(config);

    assertThat(writeAndCheckDashboards(broker))
        .contains("current_state=\"observer\"")
        .doesNotContainPattern("raftchannelmetrics_\\w+ 0.0");
    Await.until(
        "the leader's state", () -> metrics(controller).contains("current_state=\"leader\""));
    assertThat(JMX.queryNames(new ObjectName("kafka.controller:*"), null)).isEmpty();

    controller.crash();
    Await.until("the lease to expire", () -> metrics(broker).contains("brokerstate 2.0"));
  }

  @Test
  void aStandaloneNodePublishesEveryKafkaMetricOverJmx() throws Exception {
    System.setProperty("tidemark.jmx", "true");
    BrokerProcess node = start(Map.of());
    assertThat(
            writeAndCheckDashboards(node)
                .lines()
                .filter(line -> line.startsWith("# TYPE kafka_"))
                .map(line -> line.split(" ", -1)[2])
                .filter(name -> JmxNames.of(name) == null))
        .as("metrics without a row in JmxNames")
        .containsExactly("kafka_server_socket_server_metrics_connection_count");

    String end = "kafka.log:type=Log,name=LogEndOffset,topic=t,partition=0";
    String raft = "kafka.server:type=raft-metrics";
    String sockets =
        "kafka.server:type=socket-server-metrics,listener=PLAINTEXT,networkProcessor=0";
    String fetches = "kafka.network:type=RequestMetrics,name=TotalTimeMs,request=FetchConsumer";
    // An update registers its MBeans one at a time, in no particular order.
    for (String name : List.of(end, raft, sockets, fetches)) {
      Await.until(name, () -> JMX.isRegistered(new ObjectName(name)));
    }
    Await.until("the write", () -> attribute(end, "Value").equals(1L));
    assertThat(JMX.queryNames(new ObjectName(end), null)).singleElement().hasToString(end);
    assertThat(attribute(raft, "current-state")).isEqualTo("leader");
    assertThat(attribute(sockets, "connection-count")).isEqualTo(0.0);
    assertThat(attribute(fetches, "999thPercentile")).isEqualTo(0.0);

    node.controlledShutdown();
    assertThat(metrics(node)).contains("brokerstate 7.0");
  }
}
