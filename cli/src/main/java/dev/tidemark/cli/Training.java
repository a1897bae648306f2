package dev.tidemark.cli;

import static java.nio.charset.StandardCharsets.UTF_8;

import dev.tidemark.cli.common.ExitCodes;
import dev.tidemark.cli.common.FailureText;
import dev.tidemark.cli.dev.DevCluster;
import dev.tidemark.cli.dev.DevRun;
import dev.tidemark.cli.dev.DevVoters;
import dev.tidemark.cli.node.NodeStart;
import dev.tidemark.server.ServerLogging;
import dev.tidemark.server.fs.FileDirectory;
import dev.tidemark.server.node.BrokerProcess;
import java.io.IOException;
import java.io.OutputStream;
import java.net.InetAddress;
import java.net.Socket;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Properties;
import java.util.concurrent.TimeUnit;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.admin.NewTopic;
import org.apache.kafka.clients.consumer.KafkaConsumer;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.serialization.ByteArrayDeserializer;
import org.apache.kafka.common.serialization.ByteArraySerializer;

/**
 * The training run for the JVM's class archive: starts brokers and clients once, so that their
 * classes are loaded. The archive also stores method profiles (JEP 515), so the run sends enough
 * traffic to collect them. Only {@code tidemark --make-archive} runs it.
 */
final class Training {
  private static final String TOPIC = "training";
  private static final int RECORDS = 100;

  /** How often the topic is read, at one record per Fetch. */
  private static final int PASSES = 20;

  private static final short BROKERS = 3;
  private static final int TIMEOUT_MS = 240_000;

  /** The first run of a periodic task would stall a broker if its classes were not archived. */
  private static final Map<String, String> SHORT_INTERVALS =
      Map.of(
          "tidemark.replica.compare.interval.ms", "200",
          "tidemark.scrub.interval.ms", "1000",
          "replica.high.watermark.checkpoint.interval.ms", "500",
          "log.initial.task.delay.ms", "500",
          "log.retention.check.interval.ms", "500",
          "log.cleaner.backoff.ms", "500");

  private Training() {}

  /** Exits with 1 on a failure or timeout. */
  public static void main(String[] args) {
    Thread watchdog = new Thread(Training::haltAtTimeout, "watch");
    watchdog.setDaemon(true);
    watchdog.start();
    try {
      roundTrips();
      System.exit(ExitCodes.OK);
    } catch (Exception e) {
      System.err.println("tidemark: the round trip failed: " + FailureText.of(e));
      System.exit(ExitCodes.FAILURE);
    }
  }

  private static void haltAtTimeout() {
    try {
      Thread.sleep(TIMEOUT_MS);
    } catch (InterruptedException e) {
      return;
    }
    Runtime.getRuntime().halt(ExitCodes.FAILURE);
  }

  /** Runs a standalone broker and then a cluster, which load different classes. */
  private static void roundTrips() throws Exception {
    ServerLogging.dev();
    Path dir = Files.createTempDirectory("tidemark-training-");
    BrokerProcess standalone =
        BrokerProcess.start(DevRun.configs(0, 0, dir.resolve("alone")), true);
    roundTrip("127.0.0.1:" + standalone.port(), (short) 1);
    standalone.stop();
    List<BrokerProcess> cluster = new ArrayList<>();
    for (NodeStart node : DevCluster.nodes(BROKERS, DevVoters.single(), 0, 0, dir)) {
      node.configs().putAll(SHORT_INTERVALS);
      node.configs().put("tidemark.log.writeback.bytes", "8388608");
      cluster.add(0, node.start());
    }
    roundTrip("127.0.0.1:" + cluster.get(0).port(), BROKERS);
    pollDashboard(cluster.get(0).httpPort());
    int unusedVerdict =
        Tidemark.execute(List.of("doctor", "-b", "127.0.0.1:" + cluster.get(0).port()));
    for (BrokerProcess broker : cluster) {
      broker.stop();
    }
    FileDirectory.deleteAll(dir);
    int _ = Tidemark.run(List.of("--help"));
  }

  private static void roundTrip(String bootstrap, short replicationFactor) throws Exception {
    Properties client = new Properties();
    client.setProperty("bootstrap.servers", bootstrap);
    client.setProperty("enable.metrics.push", "false");
    client.setProperty("auto.offset.reset", "earliest");
    client.setProperty("group.id", "training");
    client.setProperty("max.partition.fetch.bytes", "1");
    // Keep the wait short: each pass ends with a Fetch at the log end, and the next pass has to
    // wait for it.
    client.setProperty("fetch.max.wait.ms", "10");
    try (Admin admin = Admin.create(client)) {
      List<NewTopic> topics = List.of(new NewTopic(TOPIC, 1, replicationFactor));
      admin.createTopics(topics).all().get(30, TimeUnit.SECONDS);
      write(client);
      read(client);
      admin.listTopics().names().get(30, TimeUnit.SECONDS);
      TrainingLoad.run(admin, bootstrap, replicationFactor);
    }
  }

  /**
   * Requests the dashboard's state once. Uses a plain socket, to keep the JDK's HTTP client out of
   * the archive.
   */
  private static void pollDashboard(int httpPort) throws IOException {
    try (Socket socket = new Socket(InetAddress.getLoopbackAddress(), httpPort)) {
      socket
          .getOutputStream()
          .write("GET /dashboard/api/state HTTP/1.0\r\nHost: localhost\r\n\r\n".getBytes(UTF_8));
      socket.getInputStream().transferTo(OutputStream.nullOutputStream());
    }
  }

  private static void write(Properties client) throws Exception {
    try (KafkaProducer<byte[], byte[]> producer =
        new KafkaProducer<>(client, new ByteArraySerializer(), new ByteArraySerializer())) {
      for (int i = 0; i < RECORDS; i++) {
        producer.send(new ProducerRecord<>(TOPIC, new byte[] {(byte) i})).get(30, TimeUnit.SECONDS);
      }
    }
  }

  private static void read(Properties client) {
    try (KafkaConsumer<byte[], byte[]> consumer =
        new KafkaConsumer<>(client, new ByteArrayDeserializer(), new ByteArrayDeserializer())) {
      consumer.subscribe(List.of(TOPIC));
      for (int pass = 0; pass < PASSES; pass++) {
        int seen = 0;
        for (int polls = 0; seen < RECORDS && polls < 10 * RECORDS; polls++) {
          seen += consumer.poll(Duration.ofMillis(300)).count();
        }
        if (seen < RECORDS) {
          throw new IllegalStateException(seen + " of " + RECORDS + " records were read");
        }
        consumer.seekToBeginning(consumer.assignment());
      }
    }
  }
}
