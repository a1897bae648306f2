package dev.tidemark.process;

import dev.tidemark.env.ObjectStore;
import dev.tidemark.server.s3.SeaweedFs;
import dev.tidemark.testing.Await;
import dev.tidemark.testing.FreePorts;
import dev.tidemark.testing.Ran;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.concurrent.Future;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.admin.AlterConfigOp;
import org.apache.kafka.clients.admin.ConfigEntry;
import org.apache.kafka.clients.admin.NewTopic;
import org.apache.kafka.clients.admin.RecordsToDelete;
import org.apache.kafka.clients.consumer.KafkaConsumer;
import org.apache.kafka.clients.consumer.OffsetAndMetadata;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.config.ConfigResource;
import org.apache.kafka.common.serialization.StringDeserializer;
import org.apache.kafka.common.serialization.StringSerializer;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

/**
 * Writes each {@link UpgradeFixture} with the real release. Runs only when named; see
 * docs/internals/verification.md.
 */
class UpgradeFixtureGenerator {
  private static final String CONFIG =
"""
group.initial.rebalance.delay.ms=0
log.cleaner.backoff.ms=100
metadata.log.max.record.bytes.between.snapshots=1500
""";
  private static final String EVENTS = "events";
  private static final String COMPACTED = "compacted";
  private static final int BATCH_RECORDS = 10;

  private Installation release;
  private long timestampMs = 1_700_000_000_000L;
  private String bootstrap;
  private Admin admin;
  private @Nullable NodeUnderTest source;
  private Path linkFiles;
  private @Nullable SeaweedFs store;
  private String registry;

  @AfterEach
  void killSourceAndStore() throws Exception {
    if (store != null) {
      store.close();
    }
    if (source != null) {
      source.kill();
    }
  }

  @ParameterizedTest
  @EnumSource(mode = EnumSource.Mode.MATCH_ALL, names = "FIRST_.*")
  void from57ce7a5(UpgradeFixture fixture) throws Exception {
    generate(fixture);
  }

  @ParameterizedTest
  @EnumSource(mode = EnumSource.Mode.MATCH_ALL, names = "SECOND_.*")
  void fromB2ce1a1(UpgradeFixture fixture) throws Exception {
    generate(fixture);
  }

  @ParameterizedTest
  @EnumSource(mode = EnumSource.Mode.MATCH_ALL, names = "THIRD_.*")
  void from6d35ec63(UpgradeFixture fixture) throws Exception {
    generate(fixture);
  }

  @ParameterizedTest
  @EnumSource(mode = EnumSource.Mode.MATCH_ALL, names = "FOURTH_.*")
  void from9f0d4014(UpgradeFixture fixture) throws Exception {
    generate(fixture);
  }

  @ParameterizedTest
  @EnumSource(mode = EnumSource.Mode.MATCH_ALL, names = "FIFTH_.*")
  void from2c3532df(UpgradeFixture fixture, @TempDir Path storeDir) throws Exception {
    store = SeaweedFs.start(storeDir);
    registry = "127.0.0.1:" + FreePorts.take(1).getFirst();
    generate(fixture);
  }

  private void generate(UpgradeFixture fixture) throws Exception {
    release = fixture.release.install();
    linkFiles = release.newDirectory("links");
    DirectNetwork network = new DirectNetwork(UpgradeFixture.PORTS);
    bootstrap = network.clients(1);
    if (fixture.nodes == 1) {
      generateStandalone(fixture, network);
      return;
    }
    String config =
        fixture.config(linkFiles)
            + CONFIG
            + (store == null ? "" : FifthReleaseState.config(store, release.newDirectory("keys")));
    try (NodeCluster cluster =
        fixture.hasFourthReleaseState()
            ? FourthReleaseState.form(release, network, config, fixture.hasRecoveredQuorum())
            : NodeCluster.start(fixture.nodes, network, config, release)) {
      LostTailIT.loseATail(cluster);
      if (fixture.hasFifthReleaseState()) {
        cluster.node(1).configure("\ntidemark.schemas.listener=" + registry + "\n");
      }
      cluster.node(1).start();
      cluster.node(1).awaitReady();
      cluster.awaitInSync(LostTailIT.TOPIC);
      fillAndSave(fixture, cluster.nodes());
    }
  }

  private void generateStandalone(UpgradeFixture fixture, DirectNetwork network) throws Exception {
    NodeUnderTest node =
        NodeUnderTest.standalone(release, network, fixture.config(linkFiles) + CONFIG);
    try {
      node.start();
      node.awaitReady();
      fillAndSave(fixture, List.of(node));
    } finally {
      node.kill();
    }
  }

  private void fillAndSave(UpgradeFixture fixture, List<NodeUnderTest> nodes) throws Exception {
    List<Path> logDirs = nodes.stream().map(NodeUnderTest::dataDir).toList();
    var fourth = new FourthReleaseState(bootstrap, release.newDirectory("backup").resolve("main"));
    List<String> contents;
    try (Admin opened = Admin.create(Map.of("bootstrap.servers", bootstrap))) {
      admin = opened;
      fillTopics((short) nodes.size());
      if (fixture.hasSecondReleaseState()) {
        SecondReleaseState.write(bootstrap, admin);
      }
      if (fixture.hasThirdReleaseState()) {
        source = NodeUnderTest.standalone(release, new DirectNetwork(1), UpgradeFixture.CONFIG);
        source.start();
        source.awaitReady();
        ThirdReleaseState.writeLinkFile(linkFiles, source.bootstrap());
        new ThirdReleaseState(bootstrap, source.bootstrap()).write(release, admin, logDirs);
      }
      if (fixture.hasFifthReleaseState()) {
        if (fixture.hasRecoveredQuorum()) {
          Ran.of(release.command(Map.of(), "remote", "claim", "-b", bootstrap), "")
              .requireSuccess();
        }
        new FifthReleaseState(bootstrap, registry).write(admin);
      }
      if (fixture.hasFourthReleaseState()) {
        fourth.write(release);
      }
      for (NodeUnderTest node : nodes) {
        awaitCheckpoint(node, "log-start-offset-checkpoint", EVENTS + " 0 3");
        awaitCheckpoint(node, "cleaner-offset-checkpoint", COMPACTED + " 0 " + BATCH_RECORDS);
      }
      // The rest is newer than that checkpoint, so a killed node has to recover it.
      setConfig(ConfigResource.Type.TOPIC, EVENTS, "max.message.bytes", "500000");
      setConfig(ConfigResource.Type.BROKER, "", "log.index.interval.bytes", "100");
      setConfig(ConfigResource.Type.BROKER, "1", "max.connections", "400");
      setConfig(ConfigResource.Type.GROUP, "consumer", "consumer.session.timeout.ms", "50000");
      commit("classic", 7);
      commit("consumer", 9);
      produce(EVENTS, 1, "none");
      if (fixture.hasFourthReleaseState()) {
        fourth.backUp(release);
      }
      if (fixture.hasThirdReleaseState()) {
        ThirdReleaseState.fillJournal(bootstrap, logDirs);
      }
      contents = fixture.contents(bootstrap, admin);
    }
    for (NodeUnderTest node : nodes) {
      if (fixture.killed) {
        node.kill();
      } else {
        node.stop();
      }
    }
    if (source != null) {
      source.stop();
    }
    try (ObjectStore bucket = store == null ? null : store.open(FifthReleaseState.PREFIX)) {
      fixture.write(nodes, source, fourth.backup(), bucket, contents);
    }
  }

  private void fillTopics(short replicas) throws Exception {
    admin
        .createTopics(
            List.of(
                new NewTopic(EVENTS, 3, replicas).configs(Map.of("segment.ms", "100000")),
                new NewTopic(COMPACTED, 1, replicas)
                    .configs(
                        Map.of(
                            "segment.ms",
                            "1000",
                            "cleanup.policy",
                            "compact",
                            "delete.retention.ms",
                            "9000000000000")),
                new NewTopic("deleted", 1, replicas)))
        .all()
        .get();
    for (String codec : List.of("none", "gzip", "snappy", "lz4", "zstd")) {
      produce(EVENTS, 0, codec);
    }
    produce(EVENTS, 1, "none");
    produce(COMPACTED, 0, "none");
    produce(COMPACTED, 0, "lz4");
    produce("deleted", 0, "none");
    admin.deleteTopics(List.of("deleted")).all().get();
    admin
        .deleteRecords(Map.of(new TopicPartition(EVENTS, 0), RecordsToDelete.beforeOffset(3)))
        .all()
        .get();
  }

  /** Writes one batch that ends with a tombstone, a minute of record time after the last one. */
  private void produce(String topic, int partition, String codec) throws Exception {
    timestampMs += 60_000;
    List<Future<?>> sent = new ArrayList<>();
    try (var producer =
        new KafkaProducer<>(
            Map.of("bootstrap.servers", bootstrap, "compression.type", codec, "linger.ms", 10_000),
            new StringSerializer(),
            new StringSerializer())) {
      for (int i = 1; i <= BATCH_RECORDS; i++) {
        String value = i == BATCH_RECORDS ? null : codec + " marée " + i;
        var record = new ProducerRecord<>(topic, partition, timestampMs + i, "key" + i % 4, value);
        record.headers().add("number", new byte[] {(byte) i});
        sent.add(producer.send(record));
      }
    }
    for (Future<?> one : sent) {
      one.get();
    }
  }

  private void commit(String protocol, long offset) throws Exception {
    try (var consumer =
        new KafkaConsumer<>(
            Map.of(
                "bootstrap.servers",
                bootstrap,
                "group.id",
                protocol,
                "group.protocol",
                protocol,
                "enable.auto.commit",
                false,
                "auto.offset.reset",
                "earliest"),
            new StringDeserializer(),
            new StringDeserializer())) {
      consumer.subscribe(List.of(EVENTS));
      Await.until("records", () -> !consumer.poll(Duration.ofMillis(100)).isEmpty());
      consumer.commitSync(
          Map.of(
              new TopicPartition(EVENTS, 0),
              new OffsetAndMetadata(offset * 2, "a note"),
              new TopicPartition(EVENTS, 1),
              new OffsetAndMetadata(offset)));
    }
  }

  private void setConfig(ConfigResource.Type type, String name, String key, String value)
      throws Exception {
    admin
        .incrementalAlterConfigs(
            Map.of(
                new ConfigResource(type, name),
                List.of(new AlterConfigOp(new ConfigEntry(key, value), AlterConfigOp.OpType.SET))))
        .all()
        .get();
  }

  private static void awaitCheckpoint(NodeUnderTest node, String name, String line)
      throws Exception {
    Path file = node.dataDir().resolve(name);
    Await.until(
        line + " in " + file, () -> Files.exists(file) && Files.readAllLines(file).contains(line));
  }
}
