package dev.tidemark.process;

import static org.assertj.core.api.Assertions.assertThat;

import dev.tidemark.env.Dialer;
import dev.tidemark.env.ObjectStore;
import dev.tidemark.env.Shard;
import dev.tidemark.server.Embedding;
import dev.tidemark.server.node.BrokerProcess;
import dev.tidemark.server.node.FormatOptions;
import dev.tidemark.server.s3.SeaweedFs;
import dev.tidemark.testing.Await;
import dev.tidemark.testing.FreePorts;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.Callable;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.consumer.ConsumerRecord;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.serialization.StringSerializer;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;
import org.junit.jupiter.params.provider.ValueSource;

/** The current code serves everything that a release stored, and accepts further writes. */
@Tag("slow")
@Tag("fixed")
class UpgradeFixturesTest {
  @TempDir Path root;
  private final List<BrokerProcess> nodes = new CopyOnWriteArrayList<>();
  private List<Integer> ports;
  private @Nullable SeaweedFs store;
  private String bucketConfig = "";

  @AfterEach
  void killNodes() throws Exception {
    nodes.forEach(BrokerProcess::crash);
    for (BrokerProcess node : nodes) {
      node.kill();
    }
    if (store != null) {
      store.close();
    }
  }

  @ParameterizedTest
  @EnumSource
  void everyRecordOffsetConfigAndLostTailIsServed(UpgradeFixture fixture) throws Exception {
    List<String> expected = withoutMajorityEnd(fixture.unpack(root));
    List<String> kinds = expected.stream().map(line -> line.split(" ", 2)[0]).toList();
    assertThat(kinds).contains("record", "commit", "config");
    assertThat(kinds.contains("lost-record")).isEqualTo(fixture.nodes > 1);
    ports = FreePorts.take(UpgradeFixture.PORTS.size() + 3);
    List<Path> logDirs =
        IntStream.rangeClosed(1, fixture.nodes)
            .mapToObj(id -> UpgradeFixture.logDirectory(root, id))
            .toList();
    if (fixture.hasThirdReleaseState()) {
      for (Path logDir : logDirs) {
        ThirdReleaseState.checkAndTearFiles(logDir, fixture.killed);
      }
      startSource();
    }
    if (fixture.hasFourthReleaseState()) {
      logDirs.forEach(dir -> FourthReleaseState.checkFiles(dir, fixture.hasRecoveredQuorum()));
    }
    if (fixture.hasFifthReleaseState()) {
      startStore(fixture);
    }
    startAll(fixture);

    String bootstrap = network().clients(1);
    try (Admin admin = Admin.create(Map.of("bootstrap.servers", bootstrap))) {
      ClusterContents.awaitInSync(admin);
      assertThat(withoutMajorityEnd(fixture.contents(bootstrap, admin)))
          .containsExactlyElementsOf(expected);
    }
    assertWritesContinue(bootstrap, expected);
    assertTransactionsWork(bootstrap);
    if (fixture.hasSecondReleaseState()) {
      SecondReleaseState.assertInEffect(bootstrap, saslAddress());
    }
    if (fixture.hasThirdReleaseState()) {
      new ThirdReleaseState(bootstrap, sourceAddress()).assertInEffect(logDirs);
    }
    if (fixture.hasFourthReleaseState()) {
      try (Admin admin = Admin.create(Map.of("bootstrap.servers", bootstrap))) {
        new FourthReleaseState(bootstrap, root.resolve(UpgradeFixture.BACKUP))
            .assertInEffect(admin);
      }
    }
    if (fixture.hasFifthReleaseState()) {
      var fifth = new FifthReleaseState(bootstrap, registryAddress());
      try (Admin admin = Admin.create(Map.of("bootstrap.servers", bootstrap))) {
        fifth.assertTieringContinues(admin);
      }
      fifth.assertSchemasContinue();
    }
    assertOnlyFeatureUpgradeRaisesTheFormat(fixture, bootstrap, logDirs);
    if (fixture.hasFourthReleaseState()) {
      new FourthReleaseState(bootstrap, root.resolve(UpgradeFixture.BACKUP))
          .assertContinuesWithACut(fixture.hasFifthReleaseState());
    }
    for (Path logDir : logDirs) {
      // Files.walk would fail on a temporary file that the running broker renames.
      try (Stream<Path> entries = Files.list(logDir)) {
        assertThat(entries.map(Path::toString))
            .as("replicas that were set aside and copied again")
            .noneMatch(name -> name.endsWith("-damaged") || name.endsWith("-stray"));
      }
    }
  }

  private static void assertOnlyFeatureUpgradeRaisesTheFormat(
      UpgradeFixture fixture, String bootstrap, List<Path> logDirs) throws Exception {
    for (Path logDir : logDirs) {
      assertThat(ReturningNode.formatVersion(logDir))
          .isEqualTo(fixture.hasFifthReleaseState() ? 4 : 3);
    }
    FourthReleaseState.execute("feature", "upgrade", "-b", bootstrap);
    for (Path logDir : logDirs) {
      Await.until("format version 5", () -> ReturningNode.formatVersion(logDir) == 5);
    }
  }

  @ParameterizedTest
  @EnumSource(names = {"FOURTH_THREE_NODES_STOPPED", "FIFTH_THREE_NODES_STOPPED"})
  void anOnlineBackupVerifiesAndRestoresIntoANewCluster(UpgradeFixture fixture) throws Exception {
    List<String> expected = restorable(fixture.unpack(root));
    Path backup = root.resolve(UpgradeFixture.BACKUP);
    assertThat(FourthReleaseState.execute("backup", "--verify", backup.toString()).out())
        .contains("Intact: generation 1 ", "Intact: generation 2 ");

    ports = FreePorts.take(UpgradeFixture.PORTS.size() + 3);
    String bootstrap = network().clients(1);
    Map<String, String> config = parse(fixture.config(root));
    config.put("node.id", "1");
    config.put("log.dirs", root.resolve("new").toString());
    config.put("listeners", "PLAINTEXT://" + bootstrap);
    config.put("tidemark.schemas.listener", registryAddress());
    nodes.add(BrokerProcess.start(config, FormatOptions.DEFAULTS, new AnotherMachine()));
    new FourthReleaseState(bootstrap, backup).restore();

    try (Admin admin = Admin.create(Map.of("bootstrap.servers", bootstrap))) {
      assertThat(restorable(fixture.contents(bootstrap, admin)))
          .containsExactlyElementsOf(expected);
    }
    assertThat(expected.stream().map(line -> line.split(" ", 2)[0]))
        .contains("record", "commit", "config", "acl", "quota", "read-committed");
    if (fixture.hasFifthReleaseState()) {
      new FifthReleaseState(bootstrap, registryAddress()).assertSchemasContinue();
    }
  }

  /** The facts that a restore keeps, which excludes links, aborted records and leader epochs. */
  private static List<String> restorable(List<String> contents) {
    Pattern kept =
        Pattern.compile(
            "(record|config TOPIC) (events|compacted|promoted|restored) .*"
                + "|(record tiered|offsets events|commit|acl|quota|read-committed).*");
    return contents.stream()
        .filter(kept.asMatchPredicate())
        .filter(line -> !line.contains(" tidemark.link") && !line.endsWith(" aborted"))
        .map(line -> line.replaceFirst("^(record \\S+ \\d+ \\d+) \\d+", "$1"))
        .toList();
  }

  @ParameterizedTest
  @ValueSource(ints = {1, 3})
  void aReplicaThatHadDivergedIsRepairedAfterTheUpgrade(int node) throws Exception {
    UpgradeFixture fixture = UpgradeFixture.SECOND_THREE_NODES_STOPPED;
    fixture.unpack(root);
    Path segment =
        UpgradeFixture.logDirectory(root, node).resolve("ledger-0/00000000000000000000.log");
    byte[] intact = Files.readAllBytes(segment);
    ForgedBatch.writeInto(segment);
    ports = FreePorts.take(UpgradeFixture.PORTS.size() + 1);
    startAll(fixture);
    Await.until("the repair", () -> startsWith(segment, intact));
    assertThat(segment.resolveSibling("lost-tails")).exists();
  }

  private static boolean startsWith(Path file, byte[] bytes) throws IOException {
    int mismatch = Arrays.mismatch(Files.readAllBytes(file), bytes);
    return mismatch < 0 || mismatch == bytes.length;
  }

  /** Every election appends a marker to a majority partition, so a restart moves its end. */
  private static List<String> withoutMajorityEnd(List<String> contents) {
    return contents.stream()
        .map(line ->
            line.replaceFirst("^(offsets " + SecondReleaseState.MAJORITY + "-0 \\d+) \\d+$", "$1"))
        .toList();
  }

  private DirectNetwork network() {
    return new DirectNetwork(ports.subList(0, UpgradeFixture.PORTS.size()));
  }

  private String saslAddress() {
    return "127.0.0.1:" + ports.get(UpgradeFixture.PORTS.size());
  }

  private String sourceAddress() {
    return "127.0.0.1:" + ports.get(UpgradeFixture.PORTS.size() + 1);
  }

  private String registryAddress() {
    return "127.0.0.1:" + ports.get(UpgradeFixture.PORTS.size() + 2);
  }

  private void startStore(UpgradeFixture fixture) throws Exception {
    store = SeaweedFs.start(root.resolve("store"));
    try (ObjectStore bucket = store.open(FifthReleaseState.PREFIX)) {
      fixture.upload(bucket);
    }
    bucketConfig = FifthReleaseState.config(store, root);
  }

  private void startSource() throws Exception {
    Map<String, String> config = parse(UpgradeFixture.CONFIG);
    config.put("node.id", "1");
    config.put("log.dirs", root.resolve(UpgradeFixture.SOURCE).toString());
    config.put("listeners", "PLAINTEXT://" + sourceAddress());
    nodes.add(BrokerProcess.start(config, null, new AnotherMachine()));
    ThirdReleaseState.writeLinkFile(root, sourceAddress());
  }

  private static void assertWritesContinue(String bootstrap, List<String> expected)
      throws Exception {
    Pattern offsets =
        Pattern.compile(
            "offsets (?!%s|%s)(.+)-(\\d+) \\d+ (\\d+)"
                .formatted(ThirdReleaseState.MIRROR, FifthReleaseState.SCHEMAS));
    try (var producer =
        new KafkaProducer<>(
            Map.of("bootstrap.servers", bootstrap),
            new StringSerializer(),
            new StringSerializer())) {
      for (Matcher line :
          expected.stream().map(offsets::matcher).filter(Matcher::matches).toList()) {
        var record =
            new ProducerRecord<>(line.group(1), Integer.valueOf(line.group(2)), "key", "new");
        assertThat(producer.send(record).get().offset())
            .as(line.group())
            .isEqualTo(Long.parseLong(line.group(3)));
      }
    }
  }

  private static void assertTransactionsWork(String bootstrap) {
    TopicPartition partition = new TopicPartition("transactional", 0);
    try (var producer =
            new KafkaProducer<>(
                Map.of("bootstrap.servers", bootstrap, "transactional.id", "new"),
                new StringSerializer(),
                new StringSerializer());
        var consumer = SecondReleaseState.committedReader(bootstrap)) {
      producer.initTransactions();
      producer.beginTransaction();
      var _ = producer.send(new ProducerRecord<>(partition.topic(), 0, "key", "committed"));
      producer.commitTransaction();
      consumer.assign(List.of(partition));
      consumer.seek(partition, 0);
      assertThat(consumer.poll(Duration.ofSeconds(60)))
          .extracting(ConsumerRecord::value)
          .containsExactly("committed");
    }
  }

  /** Starts the nodes in parallel, since no voter starts without a majority. */
  private void startAll(UpgradeFixture fixture) throws Exception {
    List<Callable<Boolean>> starts = new ArrayList<>();
    for (int id = 1; id <= fixture.nodes; id++) {
      Map<String, String> config = config(fixture, id);
      starts.add(() -> nodes.add(BrokerProcess.start(config, null, new AnotherMachine())));
    }
    ExecutorService threads = Executors.newCachedThreadPool();
    try {
      for (Future<Boolean> start : threads.invokeAll(starts)) {
        start.get();
      }
    } finally {
      threads.shutdownNow();
    }
  }

  private static Map<String, String> parse(String lines) {
    Map<String, String> config = new HashMap<>();
    lines.lines().map(line -> line.split("=", 2)).forEach(pair -> config.put(pair[0], pair[1]));
    return config;
  }

  private Map<String, String> config(UpgradeFixture fixture, int id) {
    Map<String, String> config = parse(fixture.config(root) + bucketConfig);
    DirectNetwork actual = network();
    String clients = "PLAINTEXT://" + actual.clients(id);
    if (fixture.hasSecondReleaseState() && id == 1) {
      clients += ",SASL_PLAINTEXT://" + saslAddress();
      config.put(
          "listener.security.protocol.map",
          "PLAINTEXT:PLAINTEXT,CONTROLLER:PLAINTEXT,SASL_PLAINTEXT:SASL_PLAINTEXT");
      config.put("sasl.enabled.mechanisms", SecondReleaseState.MECHANISM.mechanismName());
    }
    if (fixture.hasFifthReleaseState() && id == 2) { // on node 1, it would need a login
      config.put("tidemark.schemas.listener", registryAddress());
    }
    config.put("node.id", "" + id);
    config.put("tidemark.replica.compare.interval.ms", "200");
    config.put("log.dirs", UpgradeFixture.logDirectory(root, id).toString());
    config.put("listeners", clients);
    if (fixture.nodes > 1) {
      DirectNetwork stored = new DirectNetwork(UpgradeFixture.PORTS);
      config.put("controller.listener.names", "CONTROLLER");
      config.put("listeners", clients + ",CONTROLLER://" + actual.controller(id));
      config.put("advertised.listeners", clients + ",CONTROLLER://" + stored.controller(id));
      if (!fixture.hasFourthReleaseState()) { // a formed node has stored these addresses
        config.put("controller.quorum.bootstrap.servers", stored.controllers(fixture.nodes));
      }
    }
    return config;
  }

  /** Has another boot id, and forwards the ports in the stored metadata to free ones. */
  private final class AnotherMachine implements Embedding {
    @Override
    public String bootId() {
      return "another-boot";
    }

    @Override
    public Dialer wrapDialer(Shard from, Dialer dialer) {
      return (host, port, timeoutMs, attempt) -> {
        int index = UpgradeFixture.PORTS.indexOf(port);
        dialer.connect(host, index < 0 ? port : ports.get(index), timeoutMs, attempt);
      };
    }
  }
}
