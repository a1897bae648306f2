package dev.tidemark.controller.config;

import dev.tidemark.controller.decision.Decision;
import dev.tidemark.controller.election.PartitionPolicy;
import dev.tidemark.metadata.BackupKeys;
import dev.tidemark.metadata.CommitConfig;
import dev.tidemark.metadata.ConfigRules;
import dev.tidemark.metadata.DefaultReplicaMarks;
import dev.tidemark.metadata.MoveKeys;
import dev.tidemark.metadata.RejectedException;
import dev.tidemark.metadata.ReplacedDirectories;
import dev.tidemark.metadata.TidemarkTopicKeys;
import dev.tidemark.protocol.request.RequestText;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.OptionalInt;
import java.util.Set;
import java.util.TreeMap;
import org.apache.kafka.clients.admin.AlterConfigOp.OpType;
import org.apache.kafka.common.config.ConfigResource;
import org.apache.kafka.common.message.AlterConfigsRequestData;
import org.apache.kafka.common.message.AlterConfigsResponseData;
import org.apache.kafka.common.message.IncrementalAlterConfigsRequestData;
import org.apache.kafka.common.message.IncrementalAlterConfigsRequestData.AlterConfigsResource;
import org.apache.kafka.common.message.IncrementalAlterConfigsRequestData.AlterableConfig;
import org.apache.kafka.common.message.IncrementalAlterConfigsResponseData;
import org.apache.kafka.common.message.IncrementalAlterConfigsResponseData.AlterConfigsResourceResponse;
import org.apache.kafka.common.metadata.ConfigRecord;
import org.apache.kafka.common.protocol.Errors;
import org.apache.kafka.image.MetadataImage;
import org.apache.kafka.image.TopicImage;
import org.apache.kafka.server.common.ApiMessageAndVersion;
import org.jspecify.annotations.Nullable;

/**
 * Decides IncrementalAlterConfigs (KIP-339) and the older AlterConfigs, which replaces all configs
 * of a resource.
 */
public final class ConfigAlteration {
  /** The most resources per request, matching Kafka's limit on the records of one request. */
  private static final int MAX_RESOURCES = 10_000;

  private final ConfigRules rules;
  private final PartitionPolicy policy;

  public ConfigAlteration(ConfigRules rules, PartitionPolicy policy) {
    this.policy = policy;
    this.rules = rules;
  }

  public Decision<IncrementalAlterConfigsResponseData> decide(
      MetadataImage image, IncrementalAlterConfigsRequestData request) {
    checkResourceCount(request.resources().size());
    List<ApiMessageAndVersion> records = new ArrayList<>();
    IncrementalAlterConfigsResponseData response = new IncrementalAlterConfigsResponseData();
    Set<ConfigResource> seen = new HashSet<>();
    CommitConfigRules commit = new CommitConfigRules(image, policy);
    LinkConfigRules links = new LinkConfigRules(image);
    for (AlterConfigsResource requested : request.resources()) {
      ConfigResource resource = resource(requested.resourceType(), requested.resourceName());
      AlterConfigsResourceResponse result =
          new AlterConfigsResourceResponse()
              .setResourceType(requested.resourceType())
              .setResourceName(requested.resourceName());
      try {
        rejectDuplicate(seen, resource);
        Map<String, String> current = image.configs().configMapForResource(resource);
        Map<String, @Nullable String> proposed = changed(resource, current, requested);
        records.addAll(decideOne(image, commit, links, resource, current, proposed));
      } catch (RejectedException e) {
        result.setErrorCode(e.error().code()).setErrorMessage(e.message());
      }
      response.responses().add(result);
    }
    return request.validateOnly() ? Decision.of(response) : new Decision<>(records, response);
  }

  public Decision<AlterConfigsResponseData> decide(
      MetadataImage image, AlterConfigsRequestData request) {
    checkResourceCount(request.resources().size());
    List<ApiMessageAndVersion> records = new ArrayList<>();
    AlterConfigsResponseData response = new AlterConfigsResponseData();
    Set<ConfigResource> seen = new HashSet<>();
    CommitConfigRules commit = new CommitConfigRules(image, policy);
    LinkConfigRules links = new LinkConfigRules(image);
    for (AlterConfigsRequestData.AlterConfigsResource requested : request.resources()) {
      ConfigResource resource = resource(requested.resourceType(), requested.resourceName());
      AlterConfigsResponseData.AlterConfigsResourceResponse result =
          new AlterConfigsResponseData.AlterConfigsResourceResponse()
              .setResourceType(requested.resourceType())
              .setResourceName(requested.resourceName());
      try {
        rejectDuplicate(seen, resource);
        Map<String, String> current = image.configs().configMapForResource(resource);
        Map<String, @Nullable String> proposed = new TreeMap<>();
        for (AlterConfigsRequestData.AlterableConfig config : requested.configs()) {
          proposed.put(config.name(), notNull(config.name(), config.value()));
        }
        // This API replaces all configs, but its callers know nothing of links and restores.
        current.keySet().stream()
            .filter(TidemarkTopicKeys::isGuarded)
            .forEach(key -> proposed.putIfAbsent(key, current.get(key)));
        ReplacedDirectories.keepOmitted(current, proposed);
        BackupKeys.keepOmitted(current, proposed);
        records.addAll(decideOne(image, commit, links, resource, current, proposed));
      } catch (RejectedException e) {
        result.setErrorCode(e.error().code()).setErrorMessage(e.message());
      }
      response.responses().add(result);
    }
    return request.validateOnly() ? Decision.of(response) : new Decision<>(records, response);
  }

  private static void checkResourceCount(int resources) {
    if (resources > MAX_RESOURCES) {
      throw new RejectedException(
          Errors.POLICY_VIOLATION,
          "A request may alter up to %d resources; send several requests."
              .formatted(MAX_RESOURCES));
    }
  }

  private static ConfigResource resource(byte type, String name) {
    return new ConfigResource(ConfigResource.Type.forId(type), name);
  }

  private static void rejectDuplicate(Set<ConfigResource> seen, ConfigResource resource) {
    if (!seen.add(resource)) {
      throw new RejectedException(
          Errors.INVALID_REQUEST,
          "Each resource must appear at most once; %s appears twice.".formatted(resource));
    }
  }

  private List<ApiMessageAndVersion> decideOne(
      MetadataImage image,
      CommitConfigRules commit,
      LinkConfigRules links,
      ConfigResource resource,
      Map<String, String> current,
      Map<String, @Nullable String> proposed) {
    OptionalInt mark =
        resource.type() == ConfigResource.Type.TOPIC
            ? DefaultReplicaMarks.takeRequest(image, proposed)
            : OptionalInt.empty();
    rules.check(image, resource, current, proposed);
    List<ApiMessageAndVersion> records = new ArrayList<>();
    if (resource.type() == ConfigResource.Type.TOPIC) {
      TopicImage topic = image.topics().getTopic(resource.name());
      mark.ifPresent(one -> records.addAll(DefaultReplicaMarks.set(image, topic.id(), one)));
      commit.onAlter(topic, current, proposed);
      links.onAlter(topic, current, proposed);
      records.addAll(
          new TierConfigRules(image, policy.configs()).onAlter(topic, current, proposed));
    } else if (resource.type() == ConfigResource.Type.BROKER) {
      links.onAlterBroker(resource.name(), current, proposed);
      if (resource.name().isEmpty()) {
        MoveKeys.onAlterCluster(image, current, proposed);
      }
    }
    for (String key : new TreeMap<>(current).keySet()) {
      if (!proposed.containsKey(key)) {
        records.add(record(resource, key, null));
      }
    }
    for (Map.Entry<String, @Nullable String> entry : proposed.entrySet()) {
      if (!Objects.equals(entry.getValue(), current.get(entry.getKey()))) {
        records.add(record(resource, entry.getKey(), entry.getValue()));
      }
    }
    return records;
  }

  static ApiMessageAndVersion record(ConfigResource resource, String key, @Nullable String value) {
    if (value != null && !RequestText.fits(value)) {
      throw new RejectedException(
          Errors.INVALID_CONFIG,
          "The value of %s would exceed the limit of %d bytes. Remove entries from it."
              .formatted(key, Short.MAX_VALUE));
    }
    return new ApiMessageAndVersion(
        new ConfigRecord()
            .setResourceType(resource.type().id())
            .setResourceName(resource.name())
            .setName(key)
            .setValue(value),
        (short) 0);
  }

  /** The resource's configs after the requested changes, sorted by key. */
  private Map<String, @Nullable String> changed(
      ConfigResource resource, Map<String, String> current, AlterConfigsResource requested) {
    Map<String, @Nullable String> proposed = new TreeMap<>(current);
    Set<String> keys = new HashSet<>();
    for (AlterableConfig config : requested.configs()) {
      String key = config.name();
      if (!keys.add(key)) {
        throw new RejectedException(
            Errors.INVALID_REQUEST, "Error due to duplicate config keys: " + key);
      }
      OpType operation = operation(config);
      switch (operation) {
        case SET -> proposed.put(key, notNull(key, config.value()));
        case DELETE -> proposed.remove(key);
        case APPEND -> {
          List<String> parts = listParts(resource, current, key, operation);
          Set<String> present = new HashSet<>(parts);
          ConfigRules.split(notNull(key, config.value())).stream()
              .filter(present::add)
              .forEach(parts::add);
          proposed.put(key, String.join(",", parts));
        }
        case SUBTRACT -> {
          List<String> parts = listParts(resource, current, key, operation);
          if (parts.removeAll(new HashSet<>(ConfigRules.split(notNull(key, config.value()))))) {
            proposed.put(key, String.join(",", parts));
          }
        }
        default ->
            throw new RejectedException(Errors.INVALID_REQUEST, "Unknown operation " + operation);
      }
    }
    if (keys.contains(CommitConfig.SLACK) && !keys.contains(CommitConfig.DRAINING)) {
      proposed.remove(
          CommitConfig.DRAINING); // the latest choice of a rule overrides a pending switch
    }
    return proposed;
  }

  private static OpType operation(AlterableConfig config) {
    OpType operation = OpType.forId(config.configOperation());
    if (operation == null) {
      throw new RejectedException(
          Errors.INVALID_REQUEST,
          "Unknown operation %d on %s.".formatted(config.configOperation(), config.name()));
    }
    return operation;
  }

  private List<String> listParts(
      ConfigResource resource, Map<String, String> current, String key, OpType operation) {
    if (!rules.isList(resource.type(), key)) {
      throw new RejectedException(
          Errors.INVALID_CONFIG,
          "Can't %s to key %s because its type is not LIST.".formatted(operation, key));
    }
    String value = current.get(key);
    return ConfigRules.split(value == null ? rules.defaultOf(resource.type(), key) : value);
  }

  private static String notNull(String key, @Nullable String value) {
    if (value == null) {
      throw new RejectedException(Errors.INVALID_REQUEST, "Null value not supported for: " + key);
    }
    return value;
  }
}
