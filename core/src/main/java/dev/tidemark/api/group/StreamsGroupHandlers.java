package dev.tidemark.api.group;

import static java.util.Objects.requireNonNull;
import static java.util.Objects.requireNonNullElse;

import dev.tidemark.acl.Permissions;
import dev.tidemark.api.AuthorizedOperations;
import dev.tidemark.api.Topologies;
import dev.tidemark.group.GroupCoordination;
import dev.tidemark.metadata.ClusterFeatures;
import dev.tidemark.metadata.MetadataView;
import dev.tidemark.network.Request;
import dev.tidemark.network.Steps;
import dev.tidemark.protocol.ErrorText;
import dev.tidemark.topic.AutoTopicCreation;
import java.util.List;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.function.Function;
import org.apache.kafka.common.acl.AclOperation;
import org.apache.kafka.common.errors.UnsupportedVersionException;
import org.apache.kafka.common.message.CreateTopicsRequestData.CreatableTopic;
import org.apache.kafka.common.message.StreamsGroupDescribeRequestData;
import org.apache.kafka.common.message.StreamsGroupDescribeResponseData;
import org.apache.kafka.common.message.StreamsGroupHeartbeatRequestData;
import org.apache.kafka.common.message.StreamsGroupHeartbeatResponseData;
import org.apache.kafka.common.message.StreamsGroupTopologyDescriptionUpdateRequestData;
import org.apache.kafka.common.protocol.Errors;
import org.apache.kafka.common.requests.StreamsGroupHeartbeatResponse;
import org.apache.kafka.common.resource.ResourceType;
import org.jspecify.annotations.Nullable;

/** The APIs of Streams groups (KIP-1071). */
public final class StreamsGroupHandlers {
  private static final int MAX_REPORTED_TOPICS = 3;

  private final GroupCoordination groups;
  private final MetadataView view;
  private final AutoTopicCreation creation;
  private final Function<Request, @Nullable Permissions> permissions;

  public StreamsGroupHandlers(
      GroupCoordination groups,
      MetadataView view,
      AutoTopicCreation creation,
      Function<Request, @Nullable Permissions> permissions) {
    this.groups = groups;
    this.view = view;
    this.creation = creation;
    this.permissions = permissions;
  }

  private void requireEnabled() {
    if (!ClusterFeatures.hasStreamsGroups(view.image())) {
      throw new UnsupportedVersionException(
          "Streams groups need streams.version 1. Upgrade all nodes, then run 'tidemark feature upgrade'.");
    }
  }

  public void heartbeat(Request request) {
    requireEnabled();
    StreamsGroupHeartbeatRequestData data = request.data(StreamsGroupHeartbeatRequestData.class);
    String problem = data.topology() == null ? null : Topologies.problemWith(data.topology());
    if (problem != null) {
      request.respond(
          new StreamsGroupHeartbeatResponseData()
              .setErrorCode(Errors.STREAMS_INVALID_TOPOLOGY.code())
              .setErrorMessage(problem));
      return;
    }
    groups.checkCapacityFor(data.groupId(), request.client().principalAndHost());
    if (data.memberEpoch() == 0) {
      groups.checkStorable(request.sizeInBytes());
    }
    GroupResponder.whenDone(
        request,
        groups.coordinator().streamsGroupHeartbeat(request.context(), data),
        result -> {
          if (!result.creatableTopics().isEmpty()) {
            report(
                result.data(),
                createTopics(new TreeMap<>(result.creatableTopics()), permissions.apply(request)));
          }
          return result.data();
        });
  }

  /**
   * Starts to create the internal topics that the caller may create, and returns the problems so
   * far.
   */
  private List<String> createTopics(
      SortedMap<String, CreatableTopic> missing, @Nullable Permissions caller) {
    List<String> denied =
        missing.values().stream()
            .filter(topic -> caller != null && !mayCreate(topic, caller))
            .map(CreatableTopic::name)
            .toList();
    if (!denied.isEmpty()) {
      return List.of(
          "Unauthorized to CREATE on topics "
              + ErrorText.shorten(String.join(", ", denied), ErrorText.MAX_CHARS)
              + ".");
    }
    List<String> problems =
        missing.keySet().stream()
            .filter(name -> creation.failureOf(name) != null)
            .limit(MAX_REPORTED_TOPICS)
            .map(name -> "Creation failed: %s (%s)".formatted(name, creation.failureOf(name)))
            .toList();
    creation.create(
        missing.keySet(), name -> withDefaults(requireNonNull(missing.get(name))), () -> {});
    return problems;
  }

  private static boolean mayCreate(CreatableTopic topic, Permissions caller) {
    return caller.hasOnCluster(AclOperation.CREATE)
        || caller.allows(AclOperation.CREATE, ResourceType.TOPIC, topic.name());
  }

  private CreatableTopic withDefaults(CreatableTopic wanted) {
    CreatableTopic topic = wanted.duplicate();
    return topic.replicationFactor() > 0 ? topic : creation.withDefaultReplicas(topic);
  }

  private static void report(StreamsGroupHeartbeatResponseData response, List<String> problems) {
    for (var status :
        requireNonNullElse(
            response.status(), List.<StreamsGroupHeartbeatResponseData.Status>of())) {
      if (status.statusCode()
          == StreamsGroupHeartbeatResponse.Status.MISSING_INTERNAL_TOPICS.code()) {
        problems.forEach(problem -> status.setStatusDetail(status.statusDetail() + "; " + problem));
      }
    }
  }

  public void describe(Request request) {
    requireEnabled();
    StreamsGroupDescribeRequestData data = request.data(StreamsGroupDescribeRequestData.class);
    GroupResponder.thenRun(
        request,
        groups
            .coordinator()
            .streamsGroupDescribe(
                request.context(), data.groupIds(), data.includeTopologyDescription()),
        described -> {
          described.stream()
              .filter(group -> group.errorCode() == Errors.NONE.code())
              .forEach(group ->
                  group.setAuthorizedOperations(
                      AuthorizedOperations.group(data.includeAuthorizedOperations())));
          Steps.respond(
              request,
              new StreamsGroupDescribeResponseData().setGroups(described),
              described.stream().mapToInt(group -> group.members().size()).sum());
        });
  }

  /** Fails as in a Kafka without a plugin that stores topology descriptions. */
  public void updateTopologyDescription(Request request) {
    requireEnabled();
    GroupResponder.whenDone(
        request,
        groups
            .coordinator()
            .streamsGroupTopologyDescriptionUpdate(
                request.context(),
                request.data(StreamsGroupTopologyDescriptionUpdateRequestData.class)));
  }
}
