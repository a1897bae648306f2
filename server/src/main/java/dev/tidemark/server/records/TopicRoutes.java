package dev.tidemark.server.records;

import com.fasterxml.jackson.core.JsonGenerator;
import dev.tidemark.acl.Permissions;
import dev.tidemark.node.Broker;
import dev.tidemark.quota.QuotaType;
import dev.tidemark.server.http.HttpCall;
import dev.tidemark.server.http.HttpReply;
import dev.tidemark.server.http.LocalBroker;
import dev.tidemark.server.http.Parameters;
import dev.tidemark.server.http.Route;
import dev.tidemark.server.http.RouteRule;
import io.netty.handler.codec.http.HttpResponseStatus;
import java.io.IOException;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.Iterator;
import java.util.List;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import org.apache.kafka.common.acl.AclOperation;
import org.apache.kafka.common.config.ConfigResource;
import org.apache.kafka.common.internals.Topic;
import org.apache.kafka.common.resource.ResourceType;
import org.apache.kafka.image.MetadataImage;
import org.apache.kafka.image.TopicImage;
import org.apache.kafka.metadata.PartitionRegistration;
import org.jspecify.annotations.Nullable;

/**
 * Lists and describes topics from this broker's metadata. The data shard only checks permissions; a
 * worker sorts and encodes.
 */
record TopicRoutes(LocalBroker local, Executor worker) {
  private static final int TIMEOUT_MS = 5_000;
  private static final int DEFAULT_TOPICS = 1_000;
  private static final int MAX_TOPICS = 10_000;

  /** How many topics' permissions one event of the data shard checks. */
  private static final int TOPICS_PER_STEP = 200;

  private record View(MetadataImage image, boolean showsConfigs) {}

  List<Route> routes() {
    return List.of(
        Route.get(
            "/v1/topics",
            Route.Access.LOOPBACK,
            RouteRule.FILTERED,
            this::list,
            "after",
            "max-topics"),
        Route.get(
            "/v1/topics/{topic}",
            Route.Access.LOOPBACK,
            RouteRule.topic(AclOperation.DESCRIBE, Parameters::topic),
            this::describe));
  }

  private static MetadataImage admit(Broker broker, HttpCall call) {
    new CallerQuotas(broker, call, QuotaType.REQUEST).admit();
    return broker.insight().applied();
  }

  private static boolean may(@Nullable Permissions caller, AclOperation operation, String topic) {
    return caller == null || caller.has(operation, ResourceType.TOPIC, topic);
  }

  private CompletableFuture<HttpReply> list(HttpCall call, Parameters parameters) {
    String after = parameters.text("after", "");
    int limit = parameters.number("max-topics", 1, MAX_TOPICS, DEFAULT_TOPICS);
    return local
        .<MetadataImage>call(TIMEOUT_MS, (broker, done) -> done.complete(admit(broker, call)))
        .thenComposeAsync(
            image ->
                addVisible(
                    call, sortedAfter(image, after).iterator(), new ArrayList<>(), limit + 1),
            worker)
        .thenApplyAsync(
            topics -> HttpReply.json(HttpResponseStatus.OK, json -> writeList(json, topics, limit)),
            worker);
  }

  private static List<TopicImage> sortedAfter(MetadataImage image, String after) {
    return image.topics().topicsByName().values().stream()
        .filter(topic -> topic.name().compareTo(after) > 0)
        .sorted(Comparator.comparing(TopicImage::name))
        .toList();
  }

  /** Adds the topics that the caller may describe, until there are {@code wanted} or no more. */
  private CompletableFuture<List<TopicImage>> addVisible(
      HttpCall call, Iterator<TopicImage> topics, List<TopicImage> visible, int wanted) {
    if (!topics.hasNext() || visible.size() >= wanted) {
      return CompletableFuture.completedFuture(visible);
    }
    return local
        .<List<TopicImage>>call(
            TIMEOUT_MS,
            (broker, done) -> {
              new CallerQuotas(broker, call, QuotaType.REQUEST)
                  .timed(() -> checkStep(call.permissionsAt(broker), topics, visible));
              done.complete(visible);
            })
        .thenComposeAsync(soFar -> addVisible(call, topics, soFar, wanted), call.loop());
  }

  private static void checkStep(
      @Nullable Permissions caller, Iterator<TopicImage> topics, List<TopicImage> visible) {
    for (int i = 0; i < TOPICS_PER_STEP && topics.hasNext(); i++) {
      TopicImage topic = topics.next();
      if (may(caller, AclOperation.DESCRIBE, topic.name())) {
        visible.add(topic);
      }
    }
  }

  private static void writeList(JsonGenerator json, List<TopicImage> topics, int limit)
      throws IOException {
    json.writeArrayFieldStart("topics");
    for (TopicImage topic : topics.subList(0, Math.min(limit, topics.size()))) {
      json.writeStartObject();
      writeSummary(json, topic);
      json.writeEndObject();
    }
    json.writeEndArray();
    json.writeStringField("next", topics.size() > limit ? topics.get(limit - 1).name() : null);
  }

  private static void writeSummary(JsonGenerator json, TopicImage topic) throws IOException {
    json.writeStringField("name", topic.name());
    json.writeStringField("topicId", topic.id().toString());
    json.writeBooleanField("internal", Topic.isInternal(topic.name()));
    json.writeNumberField("partitionCount", topic.partitions().size());
  }

  private CompletableFuture<HttpReply> describe(HttpCall call, Parameters parameters) {
    String name = parameters.topic();
    return local
        .<View>call(
            TIMEOUT_MS,
            (broker, done) ->
                done.complete(
                    new View(
                        admit(broker, call),
                        may(call.permissionsAt(broker), AclOperation.DESCRIBE_CONFIGS, name))))
        .thenApplyAsync(
            view -> HttpReply.json(HttpResponseStatus.OK, json -> writeTopic(json, view, name)),
            worker);
  }

  private static void writeTopic(JsonGenerator json, View view, String name) throws IOException {
    TopicImage topic = view.image().topics().getTopic(name);
    if (topic == null) {
      throw RecordErrors.unknownTopic(name);
    }
    writeSummary(json, topic);
    if (view.showsConfigs()) {
      json.writeObjectFieldStart("configs");
      ConfigResource resource = new ConfigResource(ConfigResource.Type.TOPIC, name);
      for (var config :
          new TreeMap<>(view.image().configs().configMapForResource(resource)).entrySet()) {
        json.writeStringField(config.getKey(), config.getValue());
      }
      json.writeEndObject();
    }
    json.writeArrayFieldStart("partitions");
    for (var partition : new TreeMap<>(topic.partitions()).entrySet()) {
      PartitionRegistration state = partition.getValue();
      json.writeStartObject();
      json.writeNumberField("partition", partition.getKey());
      json.writeObjectField("leader", state.hasLeader() ? state.leader : null);
      json.writeNumberField("leaderEpoch", state.leaderEpoch);
      writeBrokers(json, "replicas", state.replicas);
      writeBrokers(json, "isr", state.isr);
      writeBrokers(json, "elr", state.elr);
      json.writeEndObject();
    }
    json.writeEndArray();
  }

  private static void writeBrokers(JsonGenerator json, String field, int[] ids) throws IOException {
    json.writeFieldName(field);
    json.writeArray(ids, 0, ids.length);
  }
}
