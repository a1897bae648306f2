package dev.tidemark.api.group;

import dev.tidemark.group.GroupCoordination;
import dev.tidemark.metadata.MetadataView;
import dev.tidemark.network.Request;
import dev.tidemark.network.RequestHandler;
import dev.tidemark.network.Steps;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import org.apache.kafka.common.errors.InvalidRequestException;
import org.apache.kafka.common.message.OffsetFetchRequestData.OffsetFetchRequestGroup;
import org.apache.kafka.common.message.OffsetFetchRequestData.OffsetFetchRequestTopics;
import org.apache.kafka.common.message.OffsetFetchResponseData.OffsetFetchResponseGroup;
import org.apache.kafka.common.message.OffsetFetchResponseData.OffsetFetchResponsePartitions;
import org.apache.kafka.common.message.OffsetFetchResponseData.OffsetFetchResponseTopics;
import org.apache.kafka.common.protocol.Errors;
import org.apache.kafka.common.requests.OffsetFetchRequest;
import org.apache.kafka.common.requests.OffsetFetchResponse;
import org.apache.kafka.image.TopicImage;

/**
 * OffsetFetch: the offsets of one or more groups (KIP-709), by topic name, or by topic id from
 * version 10 on.
 */
public final class OffsetFetchHandler implements RequestHandler {
  private static final int NO_LEADER_EPOCH = -1;

  /**
   * Bounds repeated groups in a request, since each repetition costs the client a few bytes but may
   * return all offsets of the group.
   */
  private static final int MAX_REPEATED_GROUPS = 16;

  private final GroupCoordination groups;
  private final MetadataView view;

  public OffsetFetchHandler(GroupCoordination groups, MetadataView view) {
    this.groups = groups;
    this.view = view;
  }

  @Override
  public void handle(Request request) {
    OffsetFetchRequest body = (OffsetFetchRequest) request.body();
    boolean byId = OffsetFetchRequest.useTopicIds(request.version());
    List<CompletableFuture<OffsetFetchResponseGroup>> results = new ArrayList<>();
    long distinct = body.groups().stream().map(OffsetFetchRequestGroup::groupId).distinct().count();
    if (body.groups().size() - distinct > MAX_REPEATED_GROUPS) {
      throw new InvalidRequestException(
          "the request repeats groups more than %d times; name each group once"
              .formatted(MAX_REPEATED_GROUPS));
    }
    for (OffsetFetchRequestGroup group : body.groups()) {
      results.add(fetch(request, group, byId, body.requireStable()));
    }
    GroupResponder.thenRun(
        request,
        CompletableFuture.allOf(results.toArray(CompletableFuture[]::new)),
        done -> respond(request, results.stream().map(CompletableFuture::join).toList()));
  }

  private static void respond(Request request, List<OffsetFetchResponseGroup> fetched) {
    Steps.respond(
        request,
        new OffsetFetchResponse.Builder(fetched).build(request.version()).data(),
        fetched.stream()
            .flatMap(group -> group.topics().stream())
            .mapToInt(topic -> topic.partitions().size())
            .sum());
  }

  private CompletableFuture<OffsetFetchResponseGroup> fetch(
      Request request, OffsetFetchRequestGroup group, boolean byId, boolean requireStable) {
    List<OffsetFetchResponseTopics> unknown = new ArrayList<>();
    if (byId && !OffsetFetchRequest.requestAllOffsets(group)) {
      group.setTopics(resolve(group.topics(), unknown));
    } else if (!OffsetFetchRequest.requestAllOffsets(group)) {
      group.topics().forEach(this::addTopicId);
    }
    boolean nothingLeft =
        !OffsetFetchRequest.requestAllOffsets(group)
            && group.topics().isEmpty()
            && !unknown.isEmpty();
    if (nothingLeft) {
      return CompletableFuture.completedFuture(
          new OffsetFetchResponseGroup().setGroupId(group.groupId()).setTopics(unknown));
    }
    return groups
        .fetchOffsets(request.context(), group, requireStable)
        .thenApply(fetched -> complete(fetched, unknown, byId))
        .exceptionally(failure -> failed(request, group, failure));
  }

  /**
   * Adds the topic's current id, so that the coordinator can hide the offsets of a deleted topic
   * with the same name.
   */
  private void addTopicId(OffsetFetchRequestTopics topic) {
    TopicImage image = view.image().topics().getTopic(topic.name());
    if (image != null) {
      topic.setTopicId(image.id());
    }
  }

  /**
   * Turns a failure into the group's own error, so that the request's other groups still succeed.
   */
  private static OffsetFetchResponseGroup failed(
      Request request, OffsetFetchRequestGroup group, Throwable failure) {
    return OffsetFetchResponse.groupError(
        group, Errors.forException(GroupResponder.cause(failure)), request.version());
  }

  /** Resolves topic ids to names, and adds the topics that do not exist to {@code unknown}. */
  private List<OffsetFetchRequestTopics> resolve(
      List<OffsetFetchRequestTopics> topics, List<OffsetFetchResponseTopics> unknown) {
    List<OffsetFetchRequestTopics> known = new ArrayList<>();
    for (OffsetFetchRequestTopics topic : topics) {
      TopicImage image = view.image().topics().getTopic(topic.topicId());
      if (image == null) {
        unknown.add(unknown(topic));
      } else {
        known.add(topic.setName(image.name()));
      }
    }
    return known;
  }

  private static OffsetFetchResponseTopics unknown(OffsetFetchRequestTopics topic) {
    OffsetFetchResponseTopics result =
        new OffsetFetchResponseTopics().setTopicId(topic.topicId()).setName(topic.name());
    for (int partition : topic.partitionIndexes()) {
      result
          .partitions()
          .add(
              new OffsetFetchResponsePartitions()
                  .setPartitionIndex(partition)
                  .setErrorCode(Errors.UNKNOWN_TOPIC_ID.code())
                  .setCommittedOffset(OffsetFetchResponse.INVALID_OFFSET)
                  .setCommittedLeaderEpoch(NO_LEADER_EPOCH)
                  .setMetadata(""));
    }
    return result;
  }

  private OffsetFetchResponseGroup complete(
      OffsetFetchResponseGroup fetched, List<OffsetFetchResponseTopics> unknown, boolean byId) {
    if (!byId || fetched.errorCode() != Errors.NONE.code()) {
      return fetched;
    }
    List<OffsetFetchResponseTopics> topics = new ArrayList<>();
    for (OffsetFetchResponseTopics topic : fetched.topics()) {
      TopicImage image = view.image().topics().getTopic(topic.name());
      if (image != null) { // a deleted topic has no id to report
        topics.add(topic.setTopicId(image.id()));
      }
    }
    topics.addAll(unknown);
    return fetched.setTopics(topics);
  }
}
