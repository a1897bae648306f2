package dev.tidemark.config;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.tidemark.metadata.BrokerKeys;
import dev.tidemark.quorum.QuorumAddress;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.TreeMap;
import org.apache.kafka.common.config.ConfigDef;
import org.apache.kafka.common.config.ConfigDef.ConfigKey;
import org.junit.jupiter.api.Test;

class BrokerConfigTest {
  /** Keys whose default is not Kafka's; docs/reference/configuration.md gives the reasons. */
  private static final Set<String> OTHER_DEFAULT =
      Set.of(
          "process.roles",
          "node.id",
          "controller.listener.names",
          "controller.quorum.election.timeout.ms",
          "controller.quorum.fetch.timeout.ms",
          "broker.session.timeout.ms",
          "broker.heartbeat.interval.ms",
          "log.dir",
          "offsets.retention.minutes",
          "log.flush.interval.messages",
          "socket.send.buffer.bytes",
          "socket.receive.buffer.bytes",
          "queued.max.request.bytes",
          "group.consumer.assignment.interval.ms",
          "transaction.state.log.replication.factor",
          "default.replication.factor");

  @Test
  void every_supported_key_is_a_kafka_key_with_the_same_default() {
    for (ConfigDefinition<?> setting : kafkasKeys()) {
      ConfigKey key = Objects.requireNonNull(BrokerKeys.find(setting.name()), setting.name());
      if (!OTHER_DEFAULT.contains(setting.name())) {
        Object kafkas = key.defaultValue;
        Object ours =
            setting.defaultValue() instanceof List<?> list && key.type == ConfigDef.Type.STRING
                ? String.join(",", list.stream().map(Objects::toString).toList())
                : setting.defaultValue();
        assertThat(ours).as(setting.name()).isEqualTo(kafkas);
      }
    }
  }

  @Test
  void every_supported_key_accepts_kafkas_default() {
    for (ConfigDefinition<?> setting : kafkasKeys()) {
      ConfigKey key = Objects.requireNonNull(BrokerKeys.find(setting.name()));
      if (key.hasDefault() && key.defaultValue != null && !key.defaultValue.equals("")) {
        String text = ConfigDef.convertToString(key.defaultValue, key.type);
        assertThat(setting.parse(Objects.requireNonNull(text))).as(setting.name()).isNotNull();
      }
    }
  }

  private static List<ConfigDefinition<?>> kafkasKeys() {
    return SupportedConfigs.all().stream()
        .filter(setting -> !setting.name().startsWith("tidemark."))
        // StandardAuthorizer reads these itself, so Kafka's broker does not define them.
        .filter(setting -> !setting.name().matches("super.users|allow.everyone.if.no.acl.found"))
        .toList();
  }

  @Test
  void an_http_listener_needs_a_host_and_a_port() {
    String key = SupportedConfigs.TIDEMARK_HTTP_LISTENER.name();
    assertThat(BrokerConfig.parse(Map.of(key, "[::1]:80")).httpListener())
        .contains(new HostPort("::1", 80));
    assertThat(BrokerConfig.parse(Map.of(key, ":0")).httpListener()).contains(new HostPort("", 0));
    for (String bad : List.of("9404", "localhost:", "localhost:65536", "::1:80", "http://a:80")) {
      assertThatThrownBy(() -> BrokerConfig.parse(Map.of(key, bad)))
          .as(bad)
          .isInstanceOf(InvalidConfigException.class)
          .hasMessageContaining(key)
          .hasMessageContaining("HOST:PORT");
    }
  }

  @Test
  void an_empty_file_gives_the_defaults_without_a_warning() {
    BrokerConfig settings = BrokerConfig.parse(Map.of());

    assertThat(settings.warnings()).isEmpty();
    assertThat(settings.nodeId()).isEqualTo(1);
    assertThat(settings.listeners()).extracting(Object::toString).containsOnly("PLAINTEXT://:9092");
    assertThat(settings.numPartitions()).isEqualTo(1);
    assertThat(settings.logDirs()).containsExactly("/tmp/tidemark-logs");
  }

  @Test
  void the_sample_file_of_kafka_is_accepted() {
    BrokerConfig settings =
        BrokerConfig.parse(
            Map.of(
                "process.roles", "broker,controller",
                "node.id", "3",
                "listeners", "PLAINTEXT://:9092,CONTROLLER://:9093",
                "advertised.listeners", "PLAINTEXT://localhost:9092,CONTROLLER://localhost:9093",
                "controller.listener.names", "CONTROLLER",
                "listener.security.protocol.map",
                    "CONTROLLER:PLAINTEXT,PLAINTEXT:PLAINTEXT,SSL:SSL",
                "log.dirs", "/a, /b",
                "num.network.threads", "3"));

    assertThat(settings.nodeId()).isEqualTo(3);
    assertThat(settings.logDirs()).containsExactly("/a", "/b");
    assertThat(settings.listeners()).hasSize(1);
    assertThat(settings.advertisedListeners().get(0).host()).isEqualTo("localhost");
    assertThat(settings.allListeners().controllers())
        .extracting(Object::toString)
        .containsExactly("CONTROLLER://:9093");
    assertThat(settings.allListeners().advertisedControllers().get(0).host())
        .isEqualTo("localhost");
    assertThat(settings.cluster().isStandalone()).isFalse();
    assertThat(settings.warnings())
        .containsExactly(
            "num.network.threads is a key of Kafka that has no effect in Tidemark; it is ignored.");
  }

  @Test
  void a_broker_only_node_is_configured_with_the_controllers_addresses() {
    Map<String, String> broker =
        Map.of("process.roles", "broker", "controller.listener.names", "CONTROLLER");
    assertThatThrownBy(() -> BrokerConfig.parse(broker))
        .hasMessageContaining("controller.quorum.bootstrap.servers");
    Map<String, String> told = new TreeMap<>(broker);
    told.put("controller.quorum.bootstrap.servers", "a:1, [::1]:2");
    ClusterConfig settings = BrokerConfig.parse(told).cluster();
    assertThat(settings.isController()).isFalse();
    assertThat(settings.controllerListener()).isEqualTo("CONTROLLER");
    assertThat(settings.interBrokerListener()).isEqualTo("PLAINTEXT");
    assertThat(settings.bootstrapServers())
        .containsExactly(new QuorumAddress("a", 1), new QuorumAddress("::1", 2));
    told.put("listeners", "PLAINTEXT://:9092,CONTROLLER://:9093");
    assertThatThrownBy(() -> BrokerConfig.parse(told))
        .hasMessageContaining("a broker-only node cannot have a controller listener");
  }

  @Test
  void a_controller_only_node_has_only_controller_listeners() {
    Map<String, String> controller = new TreeMap<>();
    controller.put("process.roles", "controller");
    controller.put("controller.listener.names", "CONTROLLER");
    controller.put("listeners", "CONTROLLER://:9093");
    BrokerConfig settings = BrokerConfig.parse(controller);
    assertThat(settings.listeners()).isEmpty();
    assertThat(settings.cluster().interBrokerListener()).isEmpty();
    controller.put("listeners", "CONTROLLER://:9093,PLAINTEXT://:9092");
    assertThatThrownBy(() -> BrokerConfig.parse(controller))
        .hasMessageContaining("cannot have a listener for clients");
  }

  @Test
  void a_controller_that_lacks_its_named_listener_is_rejected_instead_of_running_standalone() {
    Map<String, String> node = new TreeMap<>();
    node.put("controller.listener.names", "CONTROLER");
    node.put("listeners", "PLAINTEXT://:9092,PLAINTEXT2://:9093");
    node.put("listener.security.protocol.map", "PLAINTEXT:PLAINTEXT,PLAINTEXT2:PLAINTEXT");
    assertThatThrownBy(() -> BrokerConfig.parse(node))
        .isInstanceOf(InvalidConfigException.class)
        .hasMessageContaining("listeners")
        .hasMessageContaining("a listener from controller.listener.names, which is 'CONTROLER'");
  }

  @Test
  void static_voters_must_be_well_formed() {
    assertThat(
            BrokerConfig.parse(Map.of("controller.quorum.voters", "1@localhost:9093")).warnings())
        .isEmpty();
    for (String voters : List.of("localhost:9093", "1@a", "-1@a:9093", "1@a:9093,1@b:9093")) {
      assertThatThrownBy(() -> BrokerConfig.parse(Map.of("controller.quorum.voters", voters)))
          .isInstanceOf(InvalidConfigException.class)
          .hasMessageContaining("ID@HOST:PORT");
    }
  }

  @Test
  void raisingOnlyTheHeartbeatIntervalSelectsKafkasSessionTimeout() {
    Map.of("100", 3_000, "500", 3_000, "501", 9_000, "4500", 9_000)
        .forEach((intervalMs, sessionMs) ->
            assertThat(
                    BrokerConfig.parse(Map.of("broker.heartbeat.interval.ms", intervalMs))
                        .cluster()
                        .sessionTimeoutMs())
                .isEqualTo(sessionMs));
  }

  @Test
  void at_least_two_heartbeats_fit_in_a_session() {
    assertThatThrownBy(() -> BrokerConfig.parse(Map.of("broker.session.timeout.ms", "900")))
        .hasMessageContaining("broker.heartbeat.interval.ms")
        .hasMessageContaining("900");
    assertThatThrownBy(() -> BrokerConfig.parse(Map.of("tidemark.leader.lease", "no")))
        .hasMessageContaining("must be one of on, off");
  }

  @Test
  void an_unknown_key_gets_a_warning_with_the_closest_known_key() {
    assertThat(BrokerConfig.parse(Map.of("num.partitons", "3")).warnings())
        .containsExactly("Unknown key num.partitons; it is ignored. Did you mean num.partitions?");
    assertThat(BrokerConfig.parse(Map.of("qqq", "3")).warnings())
        .containsExactly("Unknown key qqq; it is ignored.");
  }

  @Test
  void a_dynamic_only_key_gets_a_warning_with_the_command_that_sets_it() {
    assertThat(BrokerConfig.parse(Map.of("leader.replication.throttled.rate", "1000")).warnings())
        .containsExactly(
            "leader.replication.throttled.rate=1000 is ignored in this file, because it is a dynamic config. Set it with 'tidemark config set --cluster leader.replication.throttled.rate=1000' (or --broker ID).");
  }

  @Test
  void contradictory_group_configs_are_rejected() {
    assertThatThrownBy(
            () -> BrokerConfig.parse(Map.of("group.consumer.session.timeout.ms", "30000")))
        .isInstanceOf(InvalidConfigException.class)
        .hasMessageContaining("group.consumer.min.session.timeout.ms");
  }

  @Test
  void an_invalid_value_is_rejected_with_key_value_and_range() {
    assertThatThrownBy(() -> BrokerConfig.parse(Map.of("num.partitions", "0")))
        .isInstanceOf(InvalidConfigException.class)
        .hasMessage("Invalid value '0' for num.partitions: must be a whole number of at least 1.");
    assertThatThrownBy(() -> BrokerConfig.parse(Map.of("compression.gzip.level", "12")))
        .hasMessage(
            "Invalid value '12' for compression.gzip.level: must be a whole number from -1 to 9.");
    assertThatThrownBy(() -> BrokerConfig.parse(Map.of("process.roles", "broker")))
        .hasMessageContaining("needs the name of the controller listener");
    assertThatThrownBy(() -> BrokerConfig.parse(Map.of("auto.create.topics.enable", "yes")))
        .hasMessageContaining("must be true or false");
    assertThatThrownBy(() -> BrokerConfig.parse(Map.of("offsets.topic.num.partitions", "none")))
        .hasMessageContaining("offsets.topic.num.partitions")
        .hasMessageContaining("none");
    assertThatThrownBy(() -> BrokerConfig.parse(Map.of("listeners", "PLAINTEXT://host")))
        .hasMessageContaining("NAME://HOST:PORT");
    assertThatThrownBy(
            () -> BrokerConfig.parse(Map.of("advertised.listeners", "PLAINTEXT://0.0.0.0:1")))
        .hasMessageContaining("clients can connect to");
  }

  @Test
  void a_listener_on_an_ipv6_address_is_understood() {
    BrokerConfig settings = BrokerConfig.parse(Map.of("listeners", "PLAINTEXT://[::1]:0"));

    assertThat(settings.listeners().get(0).host()).isEqualTo("::1");
    assertThat(settings.listeners().get(0)).hasToString("PLAINTEXT://[::1]:0");
  }

  @Test
  void the_edit_distance_counts_inserted_deleted_and_replaced_letters() {
    assertThat(NearestName.distance("kitten", "sitting")).isEqualTo(3);
    assertThat(NearestName.distance("", "abc")).isEqualTo(3);
    assertThat(NearestName.distance("same", "same")).isZero();
  }
}
