package dev.tidemark.api.share;

import static java.util.Objects.requireNonNull;

import dev.tidemark.acl.Permissions;
import dev.tidemark.api.CurrentLeaders;
import dev.tidemark.api.share.ShareSession.Member;
import dev.tidemark.metadata.MetadataView;
import dev.tidemark.network.Request;
import dev.tidemark.protocol.request.KeyedCollections;
import dev.tidemark.protocol.request.ReceivedRequest;
import dev.tidemark.shard.Join;
import dev.tidemark.shard.ShardCalls;
import dev.tidemark.share.Acquisition;
import dev.tidemark.share.ShareFetch;
import dev.tidemark.share.SharePartitions;
import dev.tidemark.share.ShareSettings;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.function.Function;
import org.apache.kafka.clients.consumer.internals.ShareAcquireMode;
import org.apache.kafka.common.TopicIdPartition;
import org.apache.kafka.common.Uuid;
import org.apache.kafka.common.errors.InvalidRequestException;
import org.apache.kafka.common.errors.ShareSessionLimitReachedException;
import org.apache.kafka.common.message.ShareAcknowledgeRequestData;
import org.apache.kafka.common.message.ShareAcknowledgeResponseData;
import org.apache.kafka.common.message.ShareAcknowledgeResponseData.ShareAcknowledgeTopicResponse;
import org.apache.kafka.common.message.ShareFetchRequestData;
import org.apache.kafka.common.message.ShareFetchResponseData;
import org.apache.kafka.common.message.ShareFetchResponseData.PartitionData;
import org.apache.kafka.common.message.ShareFetchResponseData.ShareFetchableTopicResponse;
import org.apache.kafka.common.protocol.Errors;
import org.apache.kafka.common.requests.ApiError;
import org.apache.kafka.common.requests.ShareRequestMetadata;
import org.apache.kafka.server.share.acknowledge.ShareAcknowledgementBatch;
import org.jspecify.annotations.Nullable;

/**
 * ShareFetch and ShareAcknowledge: locks and acknowledges records within a share session (KIP-932).
 */
public final class ShareFetchHandler {
  /** Records are copied to the heap, so a response has at most this much, or one batch. */
  private static final int MAX_RESPONSE_BYTES = 1 << 20;

  private static final int MAX_REJECTION_DELAY_MS = 1_000;

  private final ShardCalls<SharePartitions> shards;
  private final ShareSessions sessions;
  private final MetadataView view;
  private final Function<String, ShareSettings> settings;
  private final Function<Request, @Nullable Permissions> permissions;
  private final CurrentLeaders leaders;

  public ShareFetchHandler(
      ShardCalls<SharePartitions> shards,
      ShareSessions sessions,
      MetadataView view,
      Function<String, ShareSettings> settings,
      Function<Request, @Nullable Permissions> permissions,
      CurrentLeaders leaders) {
    this.shards = shards;
    this.sessions = sessions;
    this.view = view;
    this.settings = settings;
    this.permissions = permissions;
    this.leaders = leaders;
  }

  public void fetch(Request request) {
    ShareFetchRequestData data = request.data(ShareFetchRequestData.class);
    Member member = Member.of(data.groupId(), data.memberId());
    if (data.isRenewAck()
        && (data.maxBytes() | data.minBytes() | data.maxRecords() | data.maxWaitMs()) != 0) {
      throw new InvalidRequestException("A request that renews locks must not fetch records.");
    }
    ShareAcquireMode mode = modeOf(data);
    Set<PartitionId> named = new LinkedHashSet<>();
    Acknowledgements acks = new Acknowledgements(request, data.isRenewAck());
    for (var topic : data.topics()) {
      for (var one : topic.partitions()) {
        PartitionId partition = new PartitionId(topic.topicId(), one.partitionIndex());
        named.add(partition);
        acks.add(
            partition,
            one.acknowledgementBatches().stream()
                .map(batch ->
                    new ShareAcknowledgementBatch(
                        batch.firstOffset(), batch.lastOffset(), batch.acknowledgeTypes()))
                .toList());
      }
    }
    ShareSession session;
    try {
      session = sessionFor(request, member, named, !acks.isEmpty());
    } catch (ShareSessionLimitReachedException e) {
      // Delayed as in Kafka, since the client retries at once.
      shards
          .shard(shards.here())
          .timers()
          .schedule(
              Math.max(0, Math.min(data.maxWaitMs(), MAX_REJECTION_DELAY_MS)),
              () ->
                  request.runContinuation(() ->
                      request.respond(
                          new ShareFetchResponseData()
                              .setErrorCode(Errors.SHARE_SESSION_LIMIT_REACHED.code())
                              .setErrorMessage(e.getMessage()))));
      return;
    }
    Map<PartitionId, PartitionData> fetched = new LinkedHashMap<>();
    Join both = Join.of(2, () -> respond(request, session, fetched, acks));
    if (acks.isEmpty()) {
      both.arrive();
    } else {
      acks.apply(
          member,
          settings.apply(member.group()),
          shards,
          view.image(),
          permissions.apply(request),
          both::arrive);
    }
    data.forgottenTopicsData()
        .forEach(topic ->
            topic
                .partitions()
                .forEach(
                    index -> sessions.forget(session, new PartitionId(topic.topicId(), index))));
    if (data.shareSessionEpoch() == ShareRequestMetadata.FINAL_EPOCH) {
      sessions.close(session);
      both.arrive();
    } else if (data.isRenewAck()) {
      both.arrive();
    } else {
      acquire(request, session, mode, fetched, both::arrive);
    }
  }

  private static ShareAcquireMode modeOf(ShareFetchRequestData data) {
    try {
      return ShareAcquireMode.forId(data.shareAcquireMode());
    } catch (IllegalArgumentException e) {
      throw new InvalidRequestException(e.getMessage(), e);
    }
  }

  private ShareSession sessionFor(
      Request request, Member member, Set<PartitionId> named, boolean hasAcks) {
    int epoch = request.data(ShareFetchRequestData.class).shareSessionEpoch();
    if (epoch == ShareRequestMetadata.INITIAL_EPOCH) {
      if (hasAcks) {
        throw new InvalidRequestException(
            "The first request of a share session cannot acknowledge records.");
      }
      String connectionId = request.client().connectionId();
      ShareSession session =
          sessions.open(member, connectionId, request.client().principalAndHost(), named);
      request.whenConnectionEnds(() -> sessions.onDisconnect(connectionId));
      return session;
    }
    ShareSession session = sessions.get(member);
    if (epoch != ShareRequestMetadata.FINAL_EPOCH) {
      session.advance(epoch);
      sessions.add(session, named);
    }
    session.replaceFetch(() -> {});
    return session;
  }

  private void acquire(
      Request request,
      ShareSession session,
      ShareAcquireMode mode,
      Map<PartitionId, PartitionData> fetched,
      Runnable done) {
    ShareFetchRequestData data = request.data(ShareFetchRequestData.class);
    Permissions caller = permissions.apply(request);
    List<TopicIdPartition> readable = new ArrayList<>();
    for (PartitionId partition : session.partitions()) {
      Errors error = partition.check(view.image(), caller);
      fetched.put(
          partition,
          new PartitionData()
              .setErrorCode(error.code())
              .setErrorMessage(error == Errors.NONE ? null : error.message())
              .setRecords(ReceivedRequest.NO_RECORDS));
      if (error == Errors.NONE) {
        readable.add(requireNonNull(partition.in(view.image())));
      }
    }
    if (readable.isEmpty() || !sessions.isOpen(session)) {
      done.run();
      return;
    }
    Member member = session.member();
    int maxBytes = Math.min(data.maxBytes(), MAX_RESPONSE_BYTES);
    ShareFetch fetch =
        new ShareFetch(
            shards,
            new Acquisition(
                session.holder(),
                member.id(),
                settings.apply(member.group()),
                readable,
                mode,
                Math.max(1, data.batchSize()),
                data.maxRecords(),
                maxBytes,
                true),
            Math.min(data.minBytes(), maxBytes),
            found ->
                request.runContinuation(() -> {
                  found.forEach((partition, one) -> fetched.put(PartitionId.of(partition), one));
                  ShareFetch.turnsTaken(shards.placement(), readable, found)
                      .forEach(one -> session.moveToEnd(PartitionId.of(one)));
                  done.run();
                }),
            request::onHandlerFailure);
    session.replaceFetch(fetch::end);
    request.whenAbandoned(fetch::end);
    fetch.start(data.maxWaitMs());
  }

  private void respond(
      Request request,
      ShareSession session,
      Map<PartitionId, PartitionData> fetched,
      Acknowledgements acks) {
    Map<PartitionId, PartitionData> listed = new LinkedHashMap<>(fetched);
    listed.entrySet().removeIf(one -> !session.mustList(one.getKey(), one.getValue()));
    acks.results()
        .forEach((partition, result) ->
            listed
                .computeIfAbsent(
                    partition, key -> new PartitionData().setRecords(ReceivedRequest.NO_RECORDS))
                .setAcknowledgeErrorCode(result.error().code())
                .setAcknowledgeErrorMessage(messageOf(result)));
    ShareFetchResponseData response =
        new ShareFetchResponseData()
            .setAcquisitionLockTimeoutMs(settings.apply(session.member().group()).lockDurationMs());
    Map<Uuid, ShareFetchableTopicResponse> topics = new LinkedHashMap<>();
    listed.forEach((partition, data) ->
        topics
            .computeIfAbsent(partition.topicId(), id -> new ShareFetchableTopicResponse())
            .partitions()
            .add(data.setPartitionIndex(partition.partition())));
    KeyedCollections.fillUnindexed(
        response.responses(), topics, ShareFetchableTopicResponse::setTopicId);
    leaders.addTo(request, response);
    request.respond(response);
  }

  public void acknowledge(Request request) {
    ShareAcknowledgeRequestData data = request.data(ShareAcknowledgeRequestData.class);
    Member member = Member.of(data.groupId(), data.memberId());
    if (data.shareSessionEpoch() == ShareRequestMetadata.INITIAL_EPOCH) {
      throw Errors.INVALID_SHARE_SESSION_EPOCH.exception();
    }
    ShareSession session = sessions.get(member);
    boolean isFinal = data.shareSessionEpoch() == ShareRequestMetadata.FINAL_EPOCH;
    if (!isFinal) {
      session.advance(data.shareSessionEpoch());
    }
    Acknowledgements acks = new Acknowledgements(request, data.isRenewAck());
    for (var topic : data.topics()) {
      for (var one : topic.partitions()) {
        acks.add(
            new PartitionId(topic.topicId(), one.partitionIndex()),
            one.acknowledgementBatches().stream()
                .map(batch ->
                    new ShareAcknowledgementBatch(
                        batch.firstOffset(), batch.lastOffset(), batch.acknowledgeTypes()))
                .toList());
      }
    }
    acks.apply(
        member,
        settings.apply(member.group()),
        shards,
        view.image(),
        permissions.apply(request),
        () -> respond(request, member, acks));
    if (isFinal) {
      sessions.close(session);
    }
  }

  private void respond(Request request, Member member, Acknowledgements acks) {
    ShareAcknowledgeResponseData response =
        new ShareAcknowledgeResponseData()
            .setAcquisitionLockTimeoutMs(settings.apply(member.group()).lockDurationMs());
    Map<Uuid, ShareAcknowledgeTopicResponse> topics = new LinkedHashMap<>();
    acks.results()
        .forEach((partition, result) ->
            topics
                .computeIfAbsent(partition.topicId(), id -> new ShareAcknowledgeTopicResponse())
                .partitions()
                .add(
                    new ShareAcknowledgeResponseData.PartitionData()
                        .setPartitionIndex(partition.partition())
                        .setErrorCode(result.error().code())
                        .setErrorMessage(messageOf(result))));
    KeyedCollections.fillUnindexed(
        response.responses(), topics, ShareAcknowledgeTopicResponse::setTopicId);
    leaders.addTo(request, response);
    request.respond(response);
  }

  private static @Nullable String messageOf(ApiError result) {
    return result.isSuccess() ? null : result.messageWithFallback();
  }
}
