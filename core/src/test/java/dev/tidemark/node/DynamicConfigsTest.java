package dev.tidemark.node;

import static org.assertj.core.api.Assertions.assertThat;

import dev.tidemark.env.ConnectionBounds;
import dev.tidemark.metadata.BrokerKeys;
import dev.tidemark.metadata.EffectiveTopicConfig;
import dev.tidemark.metadata.ReadConfig;
import dev.tidemark.metadata.TopicConfigs;
import dev.tidemark.metadata.TopicKeys;
import dev.tidemark.protocol.AdminRequests;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import org.apache.kafka.clients.admin.AlterConfigOp.OpType;
import org.apache.kafka.common.config.ConfigDef;
import org.apache.kafka.common.config.ConfigDef.ConfigKey;
import org.apache.kafka.common.config.ConfigResource;
import org.apache.kafka.common.message.DescribeConfigsRequestData;
import org.apache.kafka.common.message.DescribeConfigsResponseData.DescribeConfigsResourceResult;
import org.apache.kafka.common.message.IncrementalAlterConfigsRequestData;
import org.apache.kafka.common.message.ListGroupsRequestData;
import org.apache.kafka.common.protocol.Errors;
import org.apache.kafka.common.requests.CreateTopicsRequest;
import org.apache.kafka.common.requests.CreateTopicsResponse;
import org.apache.kafka.common.requests.DescribeConfigsRequest;
import org.apache.kafka.common.requests.DescribeConfigsResponse;
import org.apache.kafka.common.requests.IncrementalAlterConfigsRequest;
import org.apache.kafka.common.requests.IncrementalAlterConfigsResponse;
import org.apache.kafka.common.requests.ListGroupsRequest;
import org.apache.kafka.coordinator.group.GroupConfig;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Test;

/** Configs that change while the broker runs. */
class DynamicConfigsTest {
  private static final Map<String, String> PROPERTIES = Map.of("max.connections", "70");

  private final FakeLogLevels logLevels = new FakeLogLevels();
  private SimBroker node =
      SimBroker.create(PROPERTIES, new NodeControls(logLevels, ConnectionBounds.none()));

  private Errors alter(
      ConfigResource.Type type, String name, OpType operation, String key, @Nullable String value) {
    return alter(type, name, operation, key, value, false);
  }

  private Errors alter(
      ConfigResource.Type type,
      String name,
      OpType operation,
      String key,
      @Nullable String value,
      boolean validateOnly) {
    IncrementalAlterConfigsRequestData data =
        new IncrementalAlterConfigsRequestData().setValidateOnly(validateOnly);
    IncrementalAlterConfigsRequestData.AlterConfigsResource resource =
        new IncrementalAlterConfigsRequestData.AlterConfigsResource()
            .setResourceType(type.id())
            .setResourceName(name);
    resource
        .configs()
        .mustAdd(
            new IncrementalAlterConfigsRequestData.AlterableConfig()
                .setName(key)
                .setConfigOperation(operation.id())
                .setValue(value));
    data.resources().mustAdd(resource);
    IncrementalAlterConfigsResponse answer =
        node.call(
            new IncrementalAlterConfigsRequest.Builder(data).build(),
            IncrementalAlterConfigsResponse.class);
    return Errors.forCode(answer.data().responses().get(0).errorCode());
  }

  private List<String> synonyms(ConfigResource.Type type, String name, String key) {
    DescribeConfigsResourceResult found = describe(type, name, key).get(0);
    return found.synonyms().stream()
        .map(synonym -> synonym.source() + " " + synonym.name() + "=" + synonym.value())
        .toList();
  }

  private List<DescribeConfigsResourceResult> describe(
      ConfigResource.Type type, String name, String key) {
    DescribeConfigsRequestData data =
        new DescribeConfigsRequestData()
            .setIncludeSynonyms(true)
            .setResources(
                List.of(
                    new DescribeConfigsRequestData.DescribeConfigsResource()
                        .setResourceType(type.id())
                        .setConfigurationKeys(List.of(key))
                        .setResourceName(name)));
    return node.call(
            new DescribeConfigsRequest.Builder(data).build(), DescribeConfigsResponse.class)
        .data()
        .results()
        .get(0)
        .configs();
  }

  @Test
  void broker_config_synonyms_are_in_precedence_order_also_after_a_restart() {
    ConfigResource.Type broker = ConfigResource.Type.BROKER;
    assertThat(alter(broker, "", OpType.SET, "max.connections", "80")).isEqualTo(Errors.NONE);
    assertThat(alter(broker, "1", OpType.SET, "max.connections", "90")).isEqualTo(Errors.NONE);
    node = node.killedAndStarted();
    assertThat(synonyms(broker, "1", "max.connections"))
        .containsExactly(
            "2 max.connections=90",
            "3 max.connections=80",
            "4 max.connections=70",
            "5 max.connections=2147483647");
    assertThat(alter(broker, "1", OpType.DELETE, "max.connections", null)).isEqualTo(Errors.NONE);
    assertThat(synonyms(broker, "1", "max.connections").get(0)).isEqualTo("3 max.connections=80");
  }

  @Test
  void connection_limits_follow_dynamic_configs_and_fall_back_to_the_file() {
    List<String> told = new ArrayList<>();
    node =
        SimBroker.create(
            PROPERTIES,
            new NodeControls(
                logLevels,
                new ConnectionBounds() {
                  @Override
                  public void maxConnections(int count) {
                    told.add("all " + count);
                  }

                  @Override
                  public void maxConnectionsPerIp(int count) {
                    told.add("ip " + count);
                  }
                }));
    ConfigResource.Type broker = ConfigResource.Type.BROKER;
    alter(broker, "", OpType.SET, "max.connections.per.ip", "5");
    alter(broker, "1", OpType.SET, "max.connections", "60");
    alter(broker, "1", OpType.DELETE, "max.connections", null);
    assertThat(told)
        .containsExactly(
            "all 70", "ip 2147483647", "all 70", "ip 5", "all 60", "ip 5", "all 70", "ip 5");
  }

  @Test
  void log_levels_change_at_once_and_only_for_valid_requests() {
    ConfigResource.Type logger = ConfigResource.Type.BROKER_LOGGER;
    String name = "dev.tidemark.log";
    assertThat(alter(logger, "1", OpType.SET, name, "DEBUG", true)).isEqualTo(Errors.NONE);
    assertThat(logLevels.levels()).containsEntry(name, "INFO");
    assertThat(alter(logger, "1", OpType.SET, name, "DEBUG")).isEqualTo(Errors.NONE);
    assertThat(logLevels.levels()).containsEntry(name, "DEBUG");
    assertThat(describe(logger, "1", name))
        .singleElement()
        .satisfies(config -> assertThat(config.value()).isEqualTo("DEBUG"));
    assertThat(alter(logger, "1", OpType.SET, name, "LOUD")).isEqualTo(Errors.INVALID_CONFIG);
    assertThat(alter(logger, "1", OpType.SET, "none", "INFO")).isEqualTo(Errors.INVALID_CONFIG);
    assertThat(alter(logger, "1", OpType.APPEND, name, "INFO")).isEqualTo(Errors.INVALID_REQUEST);
    assertThat(alter(logger, "1", OpType.DELETE, "root", null)).isEqualTo(Errors.INVALID_REQUEST);
    assertThat(alter(logger, "2", OpType.SET, name, "INFO")).isEqualTo(Errors.INVALID_REQUEST);
    assertThat(logLevels.levels()).containsEntry(name, "DEBUG");
    assertThat(alter(logger, "1", OpType.DELETE, name, null)).isEqualTo(Errors.NONE);
    assertThat(logLevels.levels()).containsEntry(name, "INFO");
  }

  @Test
  void client_metrics_are_stored_described_and_validated() {
    ConfigResource.Type metrics = ConfigResource.Type.CLIENT_METRICS;
    assertThat(alter(metrics, "sub", OpType.SET, "interval.ms", "60000")).isEqualTo(Errors.NONE);
    node = node.killedAndStarted();
    assertThat(describe(metrics, "sub", "interval.ms").get(0).value()).isEqualTo("60000");
    assertThat(alter(metrics, "sub", OpType.SET, "interval.ms", "1"))
        .isEqualTo(Errors.INVALID_REQUEST);
    assertThat(alter(metrics, "sub", OpType.SET, "other", "1")).isEqualTo(Errors.INVALID_REQUEST);
    assertThat(alter(metrics, "sub", OpType.SET, "match", "nonsense"))
        .isEqualTo(Errors.INVALID_CONFIG);
  }

  @Test
  void group_configs_must_be_within_the_brokers_bounds() {
    ConfigResource.Type group = ConfigResource.Type.GROUP;
    String key = "consumer.session.timeout.ms";
    assertThat(alter(group, "g", OpType.SET, key, "46000")).isEqualTo(Errors.NONE);
    assertThat(alter(group, "g", OpType.SET, key, "1")).isEqualTo(Errors.INVALID_CONFIG);
    assertThat(describe(group, "g", key).get(0).value()).isEqualTo("46000");
  }

  @Test
  void whitespace_and_control_characters_around_a_value_are_trimmed() {
    // Starts the coordinator, which applies group configs from here on.
    node.send(new ListGroupsRequest.Builder(new ListGroupsRequestData()).build());
    createTopic("t");
    List<String> set = new ArrayList<>();
    set.addAll(
        setPadded(ConfigResource.Type.TOPIC, "t", TopicKeys.reported(node.image(), Set.of())));
    set.addAll(setPadded(ConfigResource.Type.BROKER, "", BrokerKeys.keys()));
    set.addAll(setPadded(ConfigResource.Type.GROUP, "g", GroupConfig.CONFIG_DEF.configKeys()));
    assertThat(set)
        .contains("segment.bytes", "producer.id.expiration.ms", "consumer.session.timeout.ms");
    EffectiveTopicConfig settings =
        new TopicConfigs(1, PROPERTIES, 1).of(node.image(), "t"); // parses them as a partition does
    assertThat(settings.log().producerIdExpirationMs()).isEqualTo(86_400_000);
    assertThat(settings.log().segmentBytes()).isEqualTo(1 << 30);
    assertThat(describe(ConfigResource.Type.GROUP, "g", "consumer.session.timeout.ms").get(0))
        .returns("45000", DescribeConfigsResourceResult::value);
  }

  /** Sets each key to its default padded with whitespace, and returns the accepted keys. */
  private List<String> setPadded(
      ConfigResource.Type type, String name, Map<String, ConfigKey> keys) {
    List<String> taken = new ArrayList<>();
    for (ConfigKey key : new TreeMap<>(keys).values()) {
      String value =
          key.hasDefault() ? ConfigDef.convertToString(key.defaultValue, key.type) : null;
      if (value != null
          && alter(type, name, OpType.SET, key.name, " " + value + "\u0001") == Errors.NONE) {
        taken.add(key.name);
      }
    }
    return taken;
  }

  @Test
  void throttle_rates_are_in_bytes_and_described_once_they_are_set() {
    ConfigResource.Type broker = ConfigResource.Type.BROKER;
    for (String side : List.of("leader", "follower")) {
      String key = side + ".replication.throttled.rate";
      assertThat(describe(broker, "1", key)).isEmpty();
      assertThat(alter(broker, "1", OpType.SET, key, "-1")).isEqualTo(Errors.INVALID_REQUEST);
      assertThat(alter(broker, "1", OpType.SET, key, "fast")).isEqualTo(Errors.INVALID_REQUEST);
      assertThat(alter(broker, "1", OpType.SET, key, "1000")).isEqualTo(Errors.NONE);
      assertThat(alter(broker, "", OpType.SET, key, "0")).isEqualTo(Errors.NONE);
      assertThat(synonyms(broker, "1", key))
          .containsExactly("2 " + key + "=1000", "3 " + key + "=0");
      assertThat(describe(broker, "", key).get(0).value()).isEqualTo("0");
      assertThat(describe(broker, "1", key).get(0).readOnly()).isFalse();
    }
  }

  @Test
  void throttled_replicas_are_pairs_or_a_wildcard() {
    createTopic("t");
    ConfigResource.Type topic = ConfigResource.Type.TOPIC;
    for (String side : List.of("leader", "follower")) {
      String key = side + ".replication.throttled.replicas";
      for (String good : List.of("*", "0:1", "0:1,3:2", "")) {
        assertThat(alter(topic, "t", OpType.SET, key, good)).as(good).isEqualTo(Errors.NONE);
      }
      for (String bad : List.of("0", "0:1,*", "0:one", "0-1", "none")) {
        assertThat(alter(topic, "t", OpType.SET, key, bad))
            .as(bad)
            .isEqualTo(Errors.INVALID_CONFIG);
      }
      assertThat(alter(topic, "t", OpType.SET, key, "0:1")).isEqualTo(Errors.NONE);
      assertThat(alter(topic, "t", OpType.APPEND, key, "1:1")).isEqualTo(Errors.NONE);
      assertThat(describe(topic, "t", key).get(0).value()).isEqualTo("0:1,1:1");
    }
  }

  private void createTopic(String name) {
    var data = AdminRequests.createTopic(name, 1, 1, Map.of());
    CreateTopicsResponse answer =
        node.call(new CreateTopicsRequest.Builder(data).build(), CreateTopicsResponse.class);
    assertThat(answer.data().topics().find(name).errorCode()).isZero();
  }

  @Test
  void theFirstActiveControllerSeedsMinIsrFromItsFile() {
    SimBroker seeded = SimBroker.create(Map.of("min.insync.replicas", "1"));

    assertThat(
            seeded
                .image()
                .configs()
                .configMapForResource(new ConfigResource(ConfigResource.Type.BROKER, "")))
        .containsEntry("min.insync.replicas", "1");
  }

  @Test
  void read_configs_are_validated_described_and_applied() {
    createTopic("t");
    ConfigResource.Type topic = ConfigResource.Type.TOPIC;
    String staleness = ReadConfig.MAX_STALENESS_MS;
    assertThat(describe(topic, "t", staleness).get(0).value()).isEqualTo("-1");
    assertThat(
            List.of(
                alter(topic, "t", OpType.SET, staleness, "-2"),
                alter(topic, "t", OpType.SET, ReadConfig.CONFIRM, "vote"),
                alter(topic, "t", OpType.SET, "tidemark.read.max", "1"),
                alter(ConfigResource.Type.BROKER, "", OpType.SET, staleness, "1")))
        .containsOnly(Errors.INVALID_CONFIG);
    assertThat(alter(topic, "t", OpType.SET, staleness, "250")).isEqualTo(Errors.NONE);
    assertThat(alter(topic, "t", OpType.SET, ReadConfig.CONFIRM, "round")).isEqualTo(Errors.NONE);
    assertThat(describe(topic, "t", staleness).get(0).value()).isEqualTo("250");
    assertThat(new TopicConfigs(1, PROPERTIES, 1).of(node.image(), "t").reads())
        .isEqualTo(new ReadConfig(250, true));
  }
}
