package dev.tidemark.server.node;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.tidemark.env.ContainedException;
import dev.tidemark.env.Shard;
import dev.tidemark.logdir.StraysField;
import dev.tidemark.server.BackgroundPool;
import dev.tidemark.server.Embedding;
import dev.tidemark.server.SecureRandomness;
import dev.tidemark.server.contract.Finding;
import dev.tidemark.server.diagnosis.Doctor;
import dev.tidemark.server.net.BindFailedException;
import dev.tidemark.server.net.NettyIo;
import dev.tidemark.server.net.NettyShard;
import dev.tidemark.server.survey.ClusterCalls;
import dev.tidemark.server.survey.Survey;
import dev.tidemark.testing.Await;
import dev.tidemark.testing.FreePorts;
import dev.tidemark.testing.Http;
import java.io.IOException;
import java.net.ConnectException;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.net.Socket;
import java.net.http.HttpResponse;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.Callable;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.TimeUnit;
import org.apache.kafka.clients.consumer.KafkaConsumer;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.Uuid;
import org.apache.kafka.common.serialization.ByteArrayDeserializer;
import org.apache.kafka.common.serialization.ByteArraySerializer;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

@Tag("slow")
@Tag("console")
class BrokerMetricsTest {
  private static final int RECORDS = 10;

  @TempDir Path folder;

  @Test
  void clientActivityShowsInTheMetrics() throws Exception {
    BrokerProcess broker = start("127.0.0.1:0");
    try {
      produceAndConsume("localhost:" + broker.port());
      String metrics = get(broker, "/metrics").body();
      assertThat(metrics.lines().filter(line -> line.startsWith("#")))
          .as("each name has one type line")
          .doesNotHaveDuplicates();
      assertThat(metrics.lines().filter(line -> !line.startsWith("#")))
          .allMatch(
              line -> line.matches("[a-z_]+(\\{[a-z_]+=\"[^\"]*\"(,[a-z_]+=\"[^\"]*\")*})? \\S+"));
      assertThat(metrics.lines().map(line -> line.replaceFirst("\\.0$", "")))
          .contains(
              "kafka_server_brokertopicmetrics_messagesin_total{topic=\"lines\"} " + RECORDS,
              "kafka_server_brokertopicmetrics_failedproducerequests_total{topic=\"lines\"} 0",
              "kafka_log_log_logendoffset{partition=\"0\",topic=\"lines\"} " + RECORDS,
              "kafka_log_log_logstartoffset{partition=\"0\",topic=\"lines\"} 0",
              "kafka_network_requestmetrics_requests_total{request=\"Produce\"} " + RECORDS,
              "kafka_server_replicamanager_leadercount 1",
              "kafka_server_replicamanager_offlinereplicacount 0",
              "kafka_log_logmanager_offlinelogdirectorycount 0",
              "kafka_controller_kafkacontroller_activecontrollercount 1",
              "kafka_controller_kafkacontroller_globalpartitioncount 1");
      assertThat(value(metrics, "kafka_server_brokertopicmetrics_bytesin_total"))
          .isGreaterThan(RECORDS * 61.0);
      assertThat(value(metrics, "kafka_server_brokertopicmetrics_bytesout_total"))
          .isEqualTo(value(metrics, "kafka_server_brokertopicmetrics_bytesin_total"));
      assertThat(
              value(
                  metrics,
                  "kafka_network_requestmetrics_totaltimems{request=\"Produce\",quantile=\"0.99\"}"))
          .isPositive();
    } finally {
      broker.stop();
    }
  }

  private static double value(String metrics, String sample) {
    String line =
        metrics.lines().filter(one -> one.startsWith(sample + " ")).findFirst().orElseThrow();
    return Double.parseDouble(line.substring(sample.length() + 1));
  }

  private static void produceAndConsume(String bootstrap) throws Exception {
    try (KafkaProducer<byte[], byte[]> producer =
            new KafkaProducer<>(
                Map.of("bootstrap.servers", bootstrap, "linger.ms", 0),
                new ByteArraySerializer(),
                new ByteArraySerializer());
        KafkaConsumer<byte[], byte[]> consumer =
            new KafkaConsumer<>(
                Map.of("bootstrap.servers", bootstrap, "auto.offset.reset", "earliest"),
                new ByteArrayDeserializer(),
                new ByteArrayDeserializer())) {
      for (int i = 0; i < RECORDS; i++) {
        producer.send(new ProducerRecord<>("lines", new byte[i])).get();
      }
      consumer.assign(List.of(new TopicPartition("lines", 0)));
      int read = 0;
      while (read < RECORDS) {
        read += consumer.poll(Duration.ofSeconds(1)).count();
      }
    }
  }

  @Test
  void aBrokerIsLiveAndReadyOnceItServes() throws Exception {
    BrokerProcess broker = start("127.0.0.1:0");
    try {
      assertThat(get(broker, "/livez").body()).isEqualTo("ok\n");
      assertThat(get(broker, "/readyz").body()).isEqualTo("ok\n");
      assertThat(get(broker, "/syncz").body()).isEqualTo("ok\n");
    } finally {
      broker.stop();
    }
  }

  @Test
  void aBrokerThatLeavesItsClusterIsNotReady() throws Exception {
    BrokerProcess broker = start("127.0.0.1:0");
    try {
      broker.controlledShutdown();
      assertThat(get(broker, "/livez").body()).isEqualTo("ok\n");
      assertThat(get(broker, "/readyz").statusCode()).isEqualTo(503);
      assertThat(get(broker, "/syncz").statusCode()).isEqualTo(503);
    } finally {
      broker.stop();
    }
  }

  @Test
  void aNodeThatIsOnlyAControllerIsReadyOnceItServes() throws Exception {
    int port = unusedPort();
    BrokerProcess controller =
        BrokerProcess.start(
            Map.of(
                "process.roles",
                "controller",
                "controller.listener.names",
                "CONTROLLER",
                "listeners",
                "CONTROLLER://127.0.0.1:" + port,
                "log.dirs",
                folder.toString(),
                "tidemark.http.listener",
                "127.0.0.1:0"),
            new FormatOptions(null, FormatOptions.Voters.STANDALONE, ""));
    try {
      assertThat(get(controller, "/readyz").body()).isEqualTo("ok\n");
      assertThat(get(controller, "/metrics").body())
          .contains("kafka_controller_kafkacontroller_activecontrollercount 1");
    } finally {
      controller.stop();
    }
  }

  @Test
  void aControllerWithoutAQuorumIsNotReady() throws Exception {
    List<Integer> ports = FreePorts.take(2);
    BrokerProcess controller =
        BrokerProcess.start(
            Map.of(
                "process.roles",
                "controller",
                "controller.listener.names",
                "CONTROLLER",
                "listeners",
                "CONTROLLER://127.0.0.1:" + ports.get(0),
                "controller.quorum.voters",
                "1@127.0.0.1:%d,2@127.0.0.1:%d".formatted(ports.get(0), ports.get(1)),
                "log.dirs",
                folder.toString(),
                "tidemark.http.listener",
                "127.0.0.1:0"),
            new FormatOptions(Uuid.randomUuid().toString(), FormatOptions.Voters.DEFAULT, ""));
    try {
      assertThat(get(controller, "/readyz").body()).contains("no active controller");
    } finally {
      controller.stop();
    }
  }

  @Test
  void aBrokerThatWaitsForItsQuorumReportsThatNoControllerIsActive() throws Exception {
    List<Integer> ports = FreePorts.take(3);
    Map<String, String> configs =
        Map.of(
            "process.roles",
            "broker,controller",
            "controller.listener.names",
            "CONTROLLER",
            "listeners",
            "PLAINTEXT://127.0.0.1:0,CONTROLLER://127.0.0.1:" + ports.get(0),
            "controller.quorum.voters",
            "1@127.0.0.1:%d,2@127.0.0.1:%d".formatted(ports.get(0), ports.get(1)),
            "log.dirs",
            folder.toString(),
            "tidemark.http.listener",
            "127.0.0.1:" + ports.get(2));
    var format = new FormatOptions(Uuid.randomUuid().toString(), FormatOptions.Voters.DEFAULT, "");
    ExecutorService starter = Executors.newSingleThreadExecutor();
    try {
      var _ = starter.submit(() -> BrokerProcess.start(configs, format));
      Await.until(
          "the controller's metrics",
          () -> scrape(ports.get(2), "localhost").contains("activecontrollercount 0"));
      assertThat(scrape(ports.get(2), "localhost")).contains("uncleanleaderelections_total 0");
    } finally {
      starter.shutdownNow();
      assertThat(starter.awaitTermination(1, TimeUnit.MINUTES)).isTrue();
    }
  }

  @Test
  void metricsOnLoopbackAreNotServedToABrowserUnderAPublicHostName() throws Exception {
    String browser = "\r\nUser-Agent: Mozilla/5.0\r\nAccept-Language: en";
    BrokerProcess broker = start("127.0.0.1:0");
    try {
      for (String host :
          List.of(
              "localhost:9404",
              "10.1.2.3:9404",
              "[fd00::1]:9404",
              "node-1",
              "host.docker.internal:9404",
              "node-1.tidemark.default.svc.cluster.local")) {
        assertThat(scrape(broker.httpPort(), host + browser)).as(host).startsWith("HTTP/1.1 200");
      }
      for (String host : List.of("rebound.test", "local.rebound.test:9404", "1.2.3.4.test")) {
        assertThat(scrape(broker.httpPort(), host + browser)).as(host).startsWith("HTTP/1.1 403");
        for (String scripted :
            List.of(
                "\r\nUser-Agent: Mozilla/5.0\r\nAccept-Language:",
                "\r\nUser-Agent: node\r\nAccept-Language: *")) {
          assertThat(scrape(broker.httpPort(), host + scripted))
              .as(scripted)
              .startsWith("HTTP/1.1 403");
        }
        String nodeJs = "\r\nUser-Agent: node\r\nAccept-Language: *\r\nSec-Fetch-Mode: cors";
        assertThat(scrape(broker.httpPort(), host + nodeJs)).startsWith("HTTP/1.1 200");
        assertThat(scrape(broker.httpPort(), host))
            .as("a scraper behind a proxy")
            .startsWith("HTTP/1.1 200");
      }
    } finally {
      broker.stop();
    }
  }

  /** The whole response, or nothing while the port is closed. */
  private static String scrape(int port, String host) throws IOException {
    try (Socket socket = new Socket(InetAddress.getLoopbackAddress(), port)) {
      String request = "GET /metrics HTTP/1.1\r\nHost: " + host + "\r\nConnection: close\r\n\r\n";
      socket.getOutputStream().write(request.getBytes(UTF_8));
      return new String(socket.getInputStream().readAllBytes(), UTF_8);
    } catch (ConnectException e) {
      return "";
    }
  }

  /** Voters are stored with their ports, so a controller cannot use an ephemeral one. */
  private static int unusedPort() throws IOException {
    try (ServerSocket free = new ServerSocket(0, 1, InetAddress.getLoopbackAddress())) {
      return free.getLocalPort();
    }
  }

  @Test
  void aPortInUseFailsStartupAndNamesItsConfigKey() throws Exception {
    try (ServerSocket taken = new ServerSocket(0, 1, InetAddress.getLoopbackAddress())) {
      String address = "127.0.0.1:" + taken.getLocalPort();
      assertThatThrownBy(() -> start(address))
          .isInstanceOf(BindFailedException.class)
          .hasMessageContaining(taken.getLocalPort() + " on 127.0.0.1 is in use")
          .hasMessageContaining("tidemark.http.listener");
    }
  }

  @Test
  void aHangingShardIsReported() throws Exception {
    NettyShard shard =
        new NettyShard(
            "shard-0",
            NettyIo.choose(),
            new BackgroundPool(1),
            new SecureRandomness(),
            (name, failure) -> {});
    CountDownLatch release = new CountDownLatch(1);
    ProcessProbe probe = new ProcessProbe(List.of(shard), Duration.ofMillis(50));
    assertThat(new ProcessProbe(List.of(shard), Duration.ofMinutes(1)).checkLiveness().get())
        .isEmpty();
    assertThat(probe.checkReadiness().get()).contains("the broker is starting");
    shard.execute(() -> {
      try {
        release.await();
      } catch (InterruptedException e) {
        Thread.currentThread().interrupt();
      }
    });
    Optional<String> why = probe.checkLiveness().get();
    release.countDown();
    shard.stop();
    assertThat(why.orElseThrow()).contains("shard-0 has not responded");
  }

  @Test
  void everyRouteReportsAHungDataShard() throws Exception {
    BrokerProcess broker = start("127.0.0.1:0");
    CompletableFuture<Boolean> hangs = new CompletableFuture<>();
    CompletableFuture<Boolean> release = new CompletableFuture<>();
    ExecutorService threads = Executors.newCachedThreadPool();
    try {
      var _ = threads.submit(() -> broker.query(node -> hangs.complete(true) && release.join()));
      hangs.join();
      List<Callable<HttpResponse<String>>> requests = new ArrayList<>();
      for (String path :
          List.of(
              "/livez", "/readyz", "/metrics", "/v1/topics/t/partitions/0/records?timeout-ms=1")) {
        requests.add(() -> get(broker, path));
      }
      for (var response : threads.invokeAll(requests)) {
        assertThat(response.get().statusCode()).isEqualTo(503);
        assertThat(response.get().body()).containsAnyOf("it may be hung", "see /livez");
      }
    } finally {
      release.complete(true);
      threads.shutdown();
      broker.stop();
    }
  }

  private BrokerProcess start(String httpListener) throws Exception {
    return BrokerProcess.start(
        Map.of(
            "listeners",
            "PLAINTEXT://127.0.0.1:0",
            "log.dirs",
            folder.toString(),
            "tidemark.http.listener",
            httpListener),
        true);
  }

  private static HttpResponse<String> get(BrokerProcess broker, String path) throws Exception {
    return Http.get("http://localhost:" + broker.httpPort() + path);
  }

  @Test
  void anEventThatFailsWithoutRecoveryShowsInReadinessMetricsAndDoctor() throws Exception {
    List<Shard> shards = new ArrayList<>();
    Embedding embedding =
        new Embedding() {
          @Override
          public Shard dataShard(Shard shard) {
            shards.add(shard);
            return shard;
          }
        };
    Map<String, String> config =
        Map.of(
            "listeners", "PLAINTEXT://127.0.0.1:0",
            "tidemark.http.listener", "127.0.0.1:0",
            "log.dirs", folder.toString());
    BrokerProcess broker = BrokerProcess.start(config, FormatOptions.DEFAULTS, embedding);
    try {
      throwOn(
          broker,
          shards.get(0),
          new ContainedException("it restarts", new IllegalStateException()));
      assertThat(get(broker, "/readyz").statusCode()).isEqualTo(200);
      assertThat(findings(broker)).doesNotContain("internal-error");

      throwOn(broker, shards.get(0), new IllegalStateException("secret of a user"));
      assertThat(get(broker, "/livez").statusCode()).isEqualTo(200);
      assertThat(get(broker, "/readyz").body())
          .contains("IllegalStateException", "BrokerMetricsTest", "restart")
          .doesNotContain("secret");
      assertThat(get(broker, "/metrics").body())
          .containsPattern("tidemark_event_failures_total\\{recovered=\"true\"} 1")
          .containsPattern("tidemark_event_failures_total\\{recovered=\"false\"} 1");
      assertThat(findings(broker)).first().isEqualTo("internal-error");
    } finally {
      broker.stop();
    }
  }

  @Test
  void doctorListsStrayDirectoriesUntilTheyAreDeleted() throws Exception {
    Map<String, String> config =
        Map.of("listeners", "PLAINTEXT://127.0.0.1:0", "log.dirs", folder.toString());
    BrokerProcess broker = BrokerProcess.start(config, FormatOptions.DEFAULTS);
    try {
      List<Path> strays = new ArrayList<>();
      for (int i = 0; i < 22; i++) {
        strays.add(
            Files.createDirectory(folder.resolve("a-b-%d.%s-stray".formatted(i, "A".repeat(22)))));
      }
      assertThat(StraysField.topicOf(strays.get(0).getFileName().toString())).isEqualTo("a-b");
      var calls = new ClusterCalls(broker.callers().brokers(), "127.0.0.1", broker.port());
      assertThat(Doctor.diagnose(calls).findings())
          .filteredOn(finding -> finding.check().equals("stray-directory"))
          .extracting(Finding::problem)
          .hasSize(21)
          .anyMatch(problem -> problem.contains(strays.get(0).toString()))
          .anyMatch(problem -> problem.contains("22 stray directories"));

      for (Path stray : strays) {
        Files.delete(stray);
      }
      assertThat(findings(broker)).doesNotContain("stray-directory");
    } finally {
      broker.stop();
    }
  }

  private static void throwOn(BrokerProcess broker, Shard shard, RuntimeException failure)
      throws Exception {
    shard.execute(() -> {
      throw failure;
    });
    broker.query(insight -> true);
  }

  private static List<String> findings(BrokerProcess broker) throws IOException {
    Survey survey =
        Survey.take(new ClusterCalls(broker.callers().brokers(), "127.0.0.1", broker.port()));
    return Doctor.examine(survey, Map.of(), List.of(), List.of()).findings().stream()
        .map(Finding::check)
        .toList();
  }
}
