package dev.tidemark.server.node;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.tidemark.config.AuthorizerConfigs;
import dev.tidemark.config.BrokerConfig;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.ExecutionException;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.admin.Config;
import org.apache.kafka.common.Uuid;
import org.apache.kafka.common.config.ConfigResource;
import org.apache.kafka.common.errors.SaslAuthenticationException;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

class NodeConfigsTest {
  private static final String PLAIN = "org.apache.kafka.common.security.plain.PlainLoginModule";
  private static final String SCRAM = "org.apache.kafka.common.security.scram.ScramLoginModule";

  @TempDir Path root;

  private Path write(String name, String text) throws IOException {
    Path file = root.resolve(name);
    Files.createDirectories(file.getParent());
    return Files.writeString(file, text);
  }

  /** The image's file with {@code lines} after it, and variables as NAME=VALUE. */
  private NodeConfigs load(String lines, String... variables) throws IOException {
    Map<String, String> environment = new HashMap<>();
    for (String variable : variables) {
      String[] parts = variable.split("=", 2);
      environment.put(parts[0], parts[1]);
    }
    String image = "node.id=1\nlisteners=PLAINTEXT://:9092\nlog.dirs=" + root + "/data\n";
    return new NodeConfigs(write("server.properties", image + lines), environment, Map.of(), root);
  }

  private static Config describe(BrokerProcess node, String mechanism, String user, String password)
      throws ExecutionException, InterruptedException {
    String jaas =
        "%s required username=\"%s\" password=\"%s\";"
            .formatted(mechanism.equals("PLAIN") ? PLAIN : SCRAM, user, password);
    ConfigResource broker = new ConfigResource(ConfigResource.Type.BROKER, "1");
    try (Admin admin =
        Admin.create(
            Map.of(
                "bootstrap.servers",
                "127.0.0.1:" + node.port(),
                "security.protocol",
                "SASL_PLAINTEXT",
                "sasl.mechanism",
                mechanism,
                "sasl.jaas.config",
                jaas))) {
      return admin.describeConfigs(List.of(broker)).values().get(broker).get();
    }
  }

  @Test
  void aProvidersValueIsThePasswordAndIsNotDescribed() throws Exception {
    String placeholder = "${file:" + write("users", "ann=tide-ann") + ":ann}";
    NodeConfigs configs =
        load(
            """
            config.providers=file,unused
            config.providers.file.class=org.apache.kafka.common.config.provider.FileConfigProvider
            config.providers.unused.param.token=tide-token
            listeners=SASL_PLAINTEXT://127.0.0.1:0
            sasl.enabled.mechanisms=PLAIN
            listener.name.sasl_plaintext.plain.sasl.jaas.config=%s required user_ann="%s";
            """
                .formatted(PLAIN, placeholder));

    BrokerProcess node = BrokerProcess.start(configs.values(), true);
    try {
      assertThat(describe(node, "PLAIN", "ann", "tide-ann").entries())
          .noneMatch(entry -> String.valueOf(entry.value()).contains("tide-"));
      assertThatThrownBy(() -> describe(node, "PLAIN", "ann", placeholder))
          .hasCauseInstanceOf(SaslAuthenticationException.class);
    } finally {
      node.stop();
    }
  }

  @Test
  void aZooKeeperConfigWarnsThatTheNodeRunsAlone() throws IOException {
    assertThat(load("zookeeper.connect=zk:2181\noffsets.topic.replication.factor=1").warnings())
        .singleElement()
        .asString()
        .contains("zookeeper.connect", "line 4", "cluster of its own", "--form");
  }

  @Test
  void aZooKeeperConfigWithReplicasIsRejectedOnlyWhileTheNodeHasNoData() throws IOException {
    String lines = "zookeeper.connect=zk:2181\noffsets.topic.replication.factor=3";
    assertThatThrownBy(() -> load(lines))
        .hasMessageContainingAll("zookeeper.connect", "offsets.topic.replication.factor", "--form");

    BrokerProcess.format(load("").values(), FormatOptions.DEFAULTS);

    assertThat(load(lines).warnings()).singleElement().asString().contains("cluster of its own");
  }

  @Test
  void aVolumeAtThePathOfAnotherImageIsReportedUnlessItIsUsed() throws IOException {
    write(
        "proc/self/mounts",
        """
        overlay / overlay rw 0 0
        /dev/vda1 /var/lib/tidemark ext4 rw 0 0
        /dev/vda1 /bitnami/kafka ext4 rw 0 0
        /dev/vda1 /opt/bitnami/kafka/config/certs ext4 ro 0 0
        """);

    assertThat(load("", "KAFKA_LOG_DIRS=/var/lib/tidemark/data").warnings())
        .singleElement()
        .asString()
        .contains("/bitnami/kafka", "mount it at /var/lib/tidemark");
    assertThat(load("", "KAFKA_LOG_DIRS=/bitnami/kafka/data").warnings()).isEmpty();
  }

  @Test
  void nodeIdsInAListOfAddressesAreIgnoredWithAWarning() throws IOException {
    BrokerConfig config =
        BrokerConfig.parse(
            load("""
            listeners=PLAINTEXT://host1:9092,CONTROLLER://host1:9093
            controller.listener.names=CONTROLLER
            tidemark.form=1@host1:9093,2@host2:9093
            """)
                .values());

    assertThat(config.cluster().join().founders())
        .extracting(founder -> founder.text())
        .containsExactly("host1:9093", "host2:9093");
    assertThat(config.warnings()).singleElement().asString().contains("tidemark.form", "node.id");
  }

  @Test
  void bitnamisVariablesGiveLoginsAndAcls() throws Exception {
    NodeConfigs configs =
        load(
            "",
            "KAFKA_CFG_LISTENERS=CLIENT://127.0.0.1:0",
            "KAFKA_CFG_LISTENER_SECURITY_PROTOCOL_MAP=CLIENT:SASL_PLAINTEXT",
            "KAFKA_CFG_AUTHORIZER_CLASS_NAME=" + AuthorizerConfigs.STANDARD_AUTHORIZER,
            "KAFKA_CFG_SUPER_USERS=User:ann@shop",
            "KAFKA_CLIENT_USERS=ann@shop,bob",
            "KAFKA_CLIENT_PASSWORDS_FILE=" + write("passwords", "one;two\n"));

    BrokerProcess node =
        BrokerProcess.start(configs.values(), configs.complete(FormatOptions.DEFAULTS));
    try {
      assertThat(configs.warnings()).isEmpty();
      assertThat(describe(node, "PLAIN", "ann@shop", "one").entries()).isNotEmpty();
      assertThat(describe(node, "SCRAM-SHA-512", "ann@shop", "one").entries()).isNotEmpty();
      assertThatThrownBy(() -> describe(node, "PLAIN", "bob", "two"))
          .hasMessageContaining("Authorization");
    } finally {
      node.stop();
    }
  }

  @Test
  void bitnamisUsersNeedPasswordsAndASaslListener() {
    assertThatThrownBy(() -> load("", "KAFKA_CLIENT_USERS=ann"))
        .hasMessageContaining("KAFKA_CLIENT_PASSWORDS");
    assertThatThrownBy(() -> load("", "KAFKA_CLIENT_USERS=ann", "KAFKA_CLIENT_PASSWORDS=x"))
        .hasMessageContaining("no client listener uses SASL");
  }

  @Test
  void bitnamisMountedCertificatesRequireClientCertificates() throws IOException {
    Path chain = write("bitnami/kafka/config/certs/kafka.keystore.pem", "");
    Path trust = write("bitnami/kafka/config/certs/kafka.truststore.pem", "");

    assertThat(load("", "KAFKA_CFG_LISTENERS=SSL://:9092", "KAFKA_TLS_TYPE=PEM").values())
        .containsEntry("ssl.client.auth", "required")
        .containsEntry("ssl.truststore.location", trust.toString())
        .containsEntry(
            "ssl.keystore.location", chain + "," + chain.resolveSibling("kafka.keystore.key"));
  }

  @Test
  void aVariableOverridesTheFileUnderEitherName() throws IOException {
    assertThat(
            load(
                    "log.retention.hours=1",
                    "KAFKA_LOG_DIR=/mnt/volume",
                    "KAFKA_BROKER_ID=7",
                    "KAFKA_LOG_RETENTION_HOURS=2")
                .values())
        .containsOnlyKeys("listeners", "log.dir", "broker.id", "log.retention.hours");
    assertThat(load("", "KAFKA_BROKER_ID=-1").values()).containsEntry("node.id", "1");
  }

  @Test
  void theFinerUnitOfRetentionWinsAsInKafkaWithAWarning() throws IOException {
    assertThat(load("log.retention.ms=-1", "KAFKA_LOG_RETENTION_HOURS=2").warnings())
        .singleElement()
        .asString()
        .contains("KAFKA_LOG_RETENTION_HOURS", "log.retention.ms", "line 4");
    assertThat(load("log.retention.ms=-1", "KAFKA_LOG_RETENTION_HOURS=2").values())
        .containsEntry("log.retention.ms", "-1");
    assertThat(load("log.retention.hours=1", "KAFKA_LOG_RETENTION_MS=2").warnings()).isEmpty();
  }

  @Test
  void anOverrideWinsHoweverItsListenerIsCapitalized() throws IOException {
    Path file = write("file", "listeners=SSL://:1\nlistener.name.ssl.ssl.client.auth=none");
    Map<String, String> override = Map.of("listener.name.SSL.ssl.client.auth", "required");

    NodeConfigs configs = new NodeConfigs(file, Map.of(), override, root);

    assertThat(BrokerConfig.parse(configs.values()).security().ofListener("SSL"))
        .containsEntry("ssl.client.auth", "required");
  }

  @Test
  void securityVariablesThatReachNoListenerAreReported() throws IOException {
    assertThatThrownBy(() -> load("", "KAFKA_CLIENT_USER=ann", "KAFKA_CLIENT_PASSWORD=x"))
        .hasMessageContainingAll("KAFKA_CLIENT_USER ", "no client listener uses SASL");
    assertThat(
            load(
                    "",
                    "KAFKA_CONTROLLER_USER=a",
                    "KAFKA_CONTROLLER_PASSWORD=b",
                    "KAFKA_SSL_KEYSTORE_FILENAME=node.jks")
                .warnings())
        .hasSize(2)
        .anyMatch(line -> line.startsWith("KAFKA_CONTROLLER_USER is ignored"))
        .anyMatch(line -> line.startsWith("KAFKA_SSL_KEYSTORE_FILENAME is ignored"));
  }

  @Test
  void aBrokerIdStandsForTheNodeIdInACluster() throws IOException {
    NodeConfigs configs =
        load(
            "process.roles=broker\ncontroller.listener.names=C\ncontroller.quorum.voters=1@c:1",
            "KAFKA_BROKER_ID=7",
            "KAFKA_LOG_DIR=");

    assertThat(BrokerConfig.parse(configs.values()).nodeId()).isEqualTo(7);
    assertThat(configs.values()).containsKey("log.dirs");
  }

  @Test
  void bitnamisClusterIdAppliesToANewNodeOnly() throws IOException {
    String id = Uuid.randomUuid().toString();
    NodeConfigs configs = load("", "KAFKA_KRAFT_CLUSTER_ID=" + id);
    assertThat(configs.complete(FormatOptions.DEFAULTS).clusterId()).isEqualTo(id);

    BrokerProcess.format(configs.values(), FormatOptions.DEFAULTS);

    assertThat(configs.complete(FormatOptions.DEFAULTS).clusterId()).isNull();
  }

  @Test
  void apachesTlsAndSaslVariablesApply() throws IOException {
    write("etc/kafka/secrets/creds", "abcdefgh\n");
    NodeConfigs configs =
        load(
            "",
            "KAFKA_ADVERTISED_LISTENERS=SASL_SSL://host:9093",
            "KAFKA_SSL_KEYSTORE_FILENAME=node.jks",
            "KAFKA_SSL_KEYSTORE_CREDENTIALS=creds",
            "KAFKA_SSL_TRUSTSTORE_CERTIFICATES=a\\nb\nc",
            "KAFKA_LISTENER_NAME_SASL_SSL_SCRAM_SHA_256_SASL_JAAS_CONFIG=M required \\\n  a=\\\"b\\\";",
            "KAFKA_OPTS=-Djava.security.auth.login.config=/jaas -Dtoken=s3cret");

    assertThat(configs.values())
        .containsEntry("listeners", "SASL_SSL://0.0.0.0:9093")
        .containsEntry("ssl.keystore.location", root + "/etc/kafka/secrets/node.jks")
        .containsEntry("ssl.keystore.password", "abcdefgh")
        .containsEntry("ssl.truststore.certificates", "a\nb\nc")
        .containsEntry(
            "listener.name.sasl_ssl.scram-sha-256.sasl.jaas.config", "M required a=\"b\";");
    assertThat(configs.systemProperties())
        .isEqualTo(Map.of("java.security.auth.login.config", "/jaas"));
    assertThat(configs.warnings())
        .singleElement()
        .asString()
        .contains("KAFKA_OPTS", "-Dtoken", "TIDEMARK_JVM_OPTS")
        .doesNotContain("s3cret");
  }

  @Test
  void advertisedListenersNeitherMoveNorWidenTheFilesListener() throws IOException {
    assertThat(load("", "KAFKA_ADVERTISED_LISTENERS=PLAINTEXT://host:19092").values())
        .containsEntry("listeners", "PLAINTEXT://:9092");
    assertThatThrownBy(
            () -> load("listeners=PLAINTEXT://[::1]:1", "KAFKA_ADVERTISED_LISTENERS=SSL://host:1"))
        .hasMessageContaining("KAFKA_ADVERTISED_LISTENERS");
  }

  @Test
  void errorsAndWarningsNameTheVariable() throws IOException {
    assertThatThrownBy(() -> load("", "KAFKA_CFG_NUM_PARTITIONS=many"))
        .hasMessageContaining("KAFKA_CFG_NUM_PARTITIONS");
    assertThatThrownBy(() -> load("", "KAFKA_AUTHORISER_CLASS_NAME=x"))
        .hasMessageContaining("KAFKA_AUTHORISER_CLASS_NAME");
    assertThatThrownBy(() ->
            load(
                "listeners=SASL_SSL://:1\nconfig.providers=env",
                "KAFKA_LISTENER_NAME_SASL_SSL_SSL_KEY_PASSWORD=${env:KEY}"))
        .hasMessageContainingAll("${env:KEY}", "env.class is not set", "SASL_SSL_SSL_KEY_PASSWORD");
    assertThat(load("", "KAFKA_NUM_PARTITION=3").warnings())
        .singleElement()
        .asString()
        .contains("KAFKA_NUM_PARTITION", "num.partitions");
  }

  @ParameterizedTest
  @ValueSource(strings = {"KAFKA_LOG_DIR", "KAFKA_CFG_LOG_DIRS"})
  void aVariableThatEarlierReleasesIgnoredDoesNotLeaveTheDataBehind(String name) throws Exception {
    write("data/meta.properties", "");
    String variable = name + "=" + root + "/volume";

    assertThatThrownBy(() -> load("", variable))
        .hasMessageContainingAll(name, root + "/data", "Move");
    assertThat(load("", "KAFKA_LOG_DIRS=" + root + "/volume").values())
        .containsValue(root + "/volume");
    write("volume/meta.properties", "");
    assertThat(load("", variable).values()).containsValue(root + "/volume");
  }
}
