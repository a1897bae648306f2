package dev.tidemark.api.cluster;

import static org.apache.kafka.common.acl.AclOperation.CREATE;
import static org.apache.kafka.common.acl.AclOperation.DESCRIBE;
import static org.apache.kafka.common.resource.ResourceType.TOPIC;

import dev.tidemark.acl.Permissions;
import dev.tidemark.api.AuthorizedOperations;
import dev.tidemark.api.ClusterNodes;
import dev.tidemark.api.LeaderRouting;
import dev.tidemark.metadata.ClusterFeatures;
import dev.tidemark.network.Request;
import dev.tidemark.network.RequestHandler;
import dev.tidemark.network.Steps;
import dev.tidemark.protocol.request.RequestedKeys;
import dev.tidemark.topic.AutoTopicCreation;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Set;
import java.util.function.Function;
import java.util.stream.Collectors;
import org.apache.kafka.common.Uuid;
import org.apache.kafka.common.errors.InvalidRequestException;
import org.apache.kafka.common.internals.Topic;
import org.apache.kafka.common.message.MetadataRequestData;
import org.apache.kafka.common.message.MetadataRequestData.MetadataRequestTopic;
import org.apache.kafka.common.message.MetadataResponseData;
import org.apache.kafka.common.message.MetadataResponseData.MetadataResponseTopic;
import org.apache.kafka.common.requests.MetadataRequest;
import org.apache.kafka.image.TopicImage;
import org.jspecify.annotations.Nullable;

/** Metadata: the brokers and the partition leaders. May auto-create topics. */
public final class MetadataHandler implements RequestHandler {
  private static final short FIRST_VERSION_BY_ID = 12;
  private static final short FIRST_VERSION_THAT_MAY_FORBID_CREATION = 4;

  private final ClusterNodes nodes;
  private final LeaderRouting routing;
  private final @Nullable AutoTopicCreation creation;
  private final Function<Request, @Nullable Permissions> permissions;

  /**
   * {@code creation} is null if no topic may be created; {@code permissions} returns null without
   * an authorizer.
   */
  public MetadataHandler(
      ClusterNodes nodes,
      LeaderRouting routing,
      @Nullable AutoTopicCreation creation,
      Function<Request, @Nullable Permissions> permissions) {
    this.permissions = permissions;
    this.nodes = nodes;
    this.routing = routing;
    this.creation = creation;
  }

  @Override
  public void handle(Request request) {
    MetadataRequest body = (MetadataRequest) request.body();
    MetadataRequestData data = request.data(MetadataRequestData.class);
    MetadataResponseBuilder builder = new MetadataResponseBuilder(nodes, routing, request);
    if (body.isAllTopics()) {
      respondWithAllTopics(request, builder);
      return;
    }
    checkNames(request.version(), data);
    RequestedKeys.checkUnnamed(data.topics().stream().filter(this::isUnknownId).count());
    if (creation != null && mayCreate(request.version(), data)) {
      List<String> missing = missing(data);
      Set<String> denied = deniedCreations(request, missing);
      missing.removeIf(denied::contains);
      long remaining = Math.max(0, AutoTopicCreation.MAX_TOPICS - request.spend(missing.size()));
      missing.subList((int) Math.min(remaining, missing.size()), missing.size()).clear();
      creation.createWithinLimit(
          missing,
          () -> request.runContinuation(() -> request.respond(builder.of(data.topics(), denied))));
    } else {
      request.respond(builder.of(data.topics(), Set.of()));
    }
  }

  /**
   * Checks the ACLs here rather than in the access rule, so that the work can be split into steps.
   */
  private void respondWithAllTopics(Request request, MetadataResponseBuilder builder) {
    Permissions caller = permissions.apply(request);
    List<TopicImage> all = new ArrayList<>(nodes.image().topics().topicsByName().values());
    all.sort(Comparator.comparing(TopicImage::name));
    List<MetadataResponseTopic> visible = new ArrayList<>();
    Steps.forEach(
        request,
        all,
        topic -> {
          if (caller == null) {
            visible.add(builder.describe(topic));
          } else if (caller.has(DESCRIBE, TOPIC, topic.name())) {
            visible.add(AuthorizedOperations.grant(builder.describe(topic), caller));
          }
        },
        () -> {
          MetadataResponseData response = builder.ofDescribed(visible);
          request.runOrDefer(visible.size(), () -> request.respond(response));
        });
  }

  private boolean isUnknownId(MetadataRequestTopic topic) {
    return !topic.topicId().equals(Uuid.ZERO_UUID)
        && nodes.image().topics().getTopic(topic.topicId()) == null;
  }

  private Set<String> deniedCreations(Request request, List<String> missing) {
    Permissions caller = missing.isEmpty() ? null : permissions.apply(request);
    return caller == null || caller.hasOnCluster(CREATE)
        ? Set.of()
        : missing.stream()
            .filter(name -> !caller.allows(CREATE, TOPIC, name))
            .collect(Collectors.toSet());
  }

  private static boolean mayCreate(short version, MetadataRequestData data) {
    return version < FIRST_VERSION_THAT_MAY_FORBID_CREATION || data.allowAutoTopicCreation();
  }

  private static void checkNames(short version, MetadataRequestData data) {
    if (version >= FIRST_VERSION_BY_ID) {
      return;
    }
    for (MetadataRequestTopic topic : data.topics()) {
      if (topic.name() == null) {
        throw new InvalidRequestException("Topic name can not be null for version " + version);
      }
      if (!topic.topicId().equals(Uuid.ZERO_UUID)) {
        throw new InvalidRequestException(
            "Topic IDs are not supported in requests for version " + version);
      }
    }
  }

  /**
   * Returns false for the internal topic of an unsupported feature, which must not be auto-created
   * as an ordinary topic.
   */
  private boolean mayBeCreated(String name) {
    return !Topic.isInternal(name) || ClusterFeatures.supportsInternalTopic(nodes.image(), name);
  }

  private List<String> missing(MetadataRequestData data) {
    List<String> names = new ArrayList<>();
    for (MetadataRequestTopic topic : data.topics()) {
      if (topic.name() != null
          && Topic.isValid(topic.name())
          && mayBeCreated(topic.name())
          && nodes.image().topics().getTopic(topic.name()) == null) {
        names.add(topic.name());
      }
    }
    return names;
  }
}
