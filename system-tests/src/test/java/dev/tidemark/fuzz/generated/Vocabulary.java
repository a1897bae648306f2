package dev.tidemark.fuzz.generated;

import static dev.tidemark.fuzz.generated.Plan.any;
import static java.nio.charset.StandardCharsets.UTF_8;

import java.util.EnumMap;
import java.util.HashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Set;
import java.util.SplittableRandom;
import org.apache.kafka.common.Uuid;
import org.apache.kafka.common.config.ConfigDef;
import org.apache.kafka.common.config.ConfigDef.ConfigKey;
import org.apache.kafka.common.config.ConfigResource;
import org.apache.kafka.common.protocol.types.BoundField;
import org.apache.kafka.common.protocol.types.Struct;
import org.apache.kafka.image.MetadataImage;
import org.apache.kafka.image.TopicImage;

/**
 * Ordinary values for fields: names of things that exist, valid numbers, and the ids and epochs of
 * recent requests and responses, so that requests continue each other as a client's do.
 */
final class Vocabulary {
  static final List<String> TOPICS = List.of("t-a", "t-b");
  static final int PARTITIONS = 3;

  private static final Set<String> REMEMBERED =
      Set.of(
          "groupid",
          "transactionalid",
          "memberid",
          "generationid",
          "memberepoch",
          "producerid",
          "producerepoch",
          "sessionid");
  private static final List<ConfigResource.Type> RESOURCES =
      List.of(
          ConfigResource.Type.TOPIC,
          ConfigResource.Type.TOPIC,
          ConfigResource.Type.TOPIC,
          ConfigResource.Type.GROUP,
          ConfigResource.Type.BROKER,
          ConfigResource.Type.CLIENT_METRICS);

  private static final Map<String, String> KEYS = new HashMap<>();

  private final VirtualNode node;
  private final Map<String, Object> recent = new HashMap<>();

  /** Used often, so that a config is changed several times. */
  private final Map<ConfigResource.Type, ConfigKey> favourites =
      new EnumMap<>(ConfigResource.Type.class);

  private ConfigResource.Type resource = ConfigResource.Type.TOPIC;
  private ConfigKey config = ConfigValues.key(resource, new SplittableRandom(0));

  Vocabulary(VirtualNode node) {
    this.node = node;
  }

  static boolean isPattern(Field field) {
    return field.name().endsWith("Regex") || field.name().endsWith("Pattern");
  }

  void remember(String field, Object value) {
    String key = key(field);
    if (REMEMBERED.contains(key) && value != null) {
      recent.put(key, value instanceof String text ? text.getBytes(UTF_8) : value);
    }
  }

  void learnFrom(Struct response) {
    for (BoundField field : response.schema().fields()) {
      remember(field.def.name, response.get(field));
    }
  }

  private static String key(String field) {
    return KEYS.computeIfAbsent(
        field, name -> name.replaceAll("_|V3AndBelow|OrMemberEpoch", "").toLowerCase(Locale.ROOT));
  }

  /** Null is returned only for a nullable field. */
  byte[] text(Field field, long fresh, SplittableRandom random) {
    if (random.nextInt(3) > 0 && recent.get(key(field.name())) instanceof byte[] again) {
      return again;
    }
    if (field.nullable() && !field.name().equals("Value") && random.nextInt(3) == 0) {
      return null;
    }
    return any(words(field, fresh, random), random).getBytes(UTF_8);
  }

  private List<String> words(Field field, long fresh, SplittableRandom random) {
    if (field.path().endsWith("Configs.Name") || field.name().equals("ConfigurationKeys")) {
      ConfigKey drawn = ConfigValues.key(resource, random);
      ConfigKey favourite = favourites.computeIfAbsent(resource, _ -> drawn);
      config = random.nextBoolean() ? favourite : drawn;
      return List.of(config.name);
    }
    String kind = field.entity().isEmpty() ? field.name() : field.entity();
    return switch (kind) {
      case "topicName" -> topics(field, fresh);
      case "groupId" -> List.of("g-a", "g-b", "g" + fresh);
      case "transactionalId" -> List.of("x-a", "x-b", "x" + fresh);
      case "Key", "CoordinatorKeys" ->
          List.of("g-a", "producer_byte_rate", "consumer_byte_rate", "request_percentage");
      case "ResourceName", "ResourceNameFilter" ->
          resource == ConfigResource.Type.BROKER ? List.of("", "1") : TOPICS;
      case "Value" -> List.of(ConfigValues.value(config, fresh, random));
      case "MemberId" ->
          field.isIn("Share", "Streams")
              ? List.of("m-a", "m-a", "m" + fresh)
              : List.of("", "", "m" + fresh);
      case "ClusterId" -> List.of(VirtualNode.CLUSTER_ID);
      case "ProtocolType" -> List.of("consumer", "connect");
      case "ServerAssignor" -> List.of("uniform", "range");
      case "SubscribedTopicRegex", "TransactionalIdPattern" -> List.of("t-.*", ".*", "(?i)X-[ab]");
      case "EntityType" -> List.of("user", "client-id", "ip");
      case "Principal", "PrincipalFilter" -> List.of("User:a", "User:*");
      case "Host", "HostFilter" -> List.of("*", "127.0.0.1");
      case "Name" ->
          field.isIn("Listeners.", "Endpoints.")
              ? List.of("CONTROLLER")
              : List.of("range", "range", "a");
      case "Path" -> node.logDirs();
      case "Feature" ->
          List.of("metadata.version", "group.version", "share.version", "tidemark.version");
      case "StatesFilter", "StateFilters", "TypesFilter" -> List.of("Empty", "Ongoing", "classic");
      default -> List.of("range", "range", "a");
    };
  }

  private static List<String> topics(Field field, long fresh) {
    if (field.isIn("Vote.", "Quorum", "FetchSnapshot.")) {
      return List.of("__cluster_metadata");
    }
    return field.isIn("CreateTopics.", "DeleteTopics.")
        ? List.of("t" + fresh, "t" + fresh, "t-c", "t-c", "t-c", "t-b")
        : List.of("t-a", "t-a", "t-a", "t-b", "t-b", "t-c");
  }

  long number(Field field, SplittableRandom random) {
    if (random.nextInt(3) > 0 && recent.get(key(field.name())) instanceof Number again) {
      return again.longValue();
    }
    if (field.name().equals("ResourceType") && field.path().contains("Configs.")) {
      resource = any(RESOURCES, random);
      return resource.id();
    }
    return any(numbers(field), random).longValue();
  }

  private List<? extends Number> numbers(Field field) {
    String name = field.name().replace("Filter", "");
    if (name.equals("ReplicaId")) {
      return List.of(-1, -1, -1, -1, 1, 2);
    } else if (field.entity().equals("brokerId")) {
      return field.isArray() ? List.of(1) : List.of(1, 2, 2, 3);
    } else if (name.endsWith("Ms")) {
      return List.of(100, 10_000, 10_000, 30_000);
    } else if (name.endsWith("Bytes") || name.endsWith("Limit")) {
      return List.of(1, 4_096, 1 << 20);
    }
    return switch (name) {
      case "Acks" -> List.of(-1, 0, 1);
      case "NumPartitions", "ReplicationFactor" -> List.of(-1, 1, 1);
      case "Count" -> List.of(PARTITIONS + 1, PARTITIONS + 2);
      case "ResourceType", "Operation" -> List.of(2, 3, 4, 5);
      case "ResourcePatternType", "PatternType" -> List.of(3, 4);
      case "PermissionType" -> List.of(2, 3);
      case "ConfigOperation" ->
          config.type == ConfigDef.Type.LIST
              ? List.of(0, 1, 2, 2, 2, 3)
              : List.of(0, 0, 0, 0, 1, 2);
      case "Mechanism", "EndpointType", "UpgradeType" -> List.of(1, 2);
      case "Iterations" -> List.of(4_096);
      case "BrokerEpoch" -> List.of(node.brokerEpoch());
      case "Timestamp" -> List.of(-1, -2, -3, 0);
      case "MaxRecords", "BatchSize" -> List.of(1, 500);
      case "AcknowledgeTypes", "DeliveryState" -> List.of(0, 1, 2, 3, 4);
      case "ShareSessionEpoch" -> List.of(-1, 0, 0, 0, 1, 1, 2);
      case "SessionEpoch", "MemberEpoch", "CurrentLeaderEpoch" -> List.of(-1, 0, 0, 1);
      case "GenerationIdOrMemberEpoch", "ProducerId", "ProducerEpoch" -> List.of(-1, -1, 0);
      case "KeyType" -> List.of(0, 1, 2);
      case "IsolationLevel", "ElectionType", "ShareAcquireMode" -> List.of(0, 1);
      default -> List.of(0, 0, 1, 2);
    };
  }

  Uuid idOf(String name, Uuid otherwise) {
    TopicImage topic = node.image().topics().getTopic(name);
    return topic == null ? otherwise : topic.id();
  }

  Uuid id(Field field, SplittableRandom random) {
    MetadataImage image = node.image();
    TopicImage topic = image.topics().getTopic(any(TOPICS, random));
    boolean mayBeNamed = field.isIn("Metadata.", "DeleteTopics.");
    if (!field.name().equals("TopicId")) {
      return new Uuid(7, random.nextInt(2));
    }
    return topic == null || (mayBeNamed && random.nextBoolean()) ? Uuid.ZERO_UUID : topic.id();
  }
}
