package dev.tidemark.api;

import dev.tidemark.env.Reply;
import dev.tidemark.env.Timers;
import dev.tidemark.membership.Forwarder;
import dev.tidemark.metadata.MetadataListener;
import dev.tidemark.metadata.MetadataView;
import dev.tidemark.topic.TopicCreator;
import java.util.ArrayList;
import java.util.List;
import org.apache.kafka.common.message.CreateTopicsRequestData;
import org.apache.kafka.common.message.CreateTopicsRequestData.CreatableTopic;
import org.apache.kafka.common.message.CreateTopicsResponseData;
import org.apache.kafka.common.protocol.ApiKeys;
import org.apache.kafka.common.protocol.Errors;
import org.apache.kafka.common.requests.CreateTopicsRequest;
import org.apache.kafka.common.requests.RequestHeader;
import org.apache.kafka.image.MetadataDelta;
import org.apache.kafka.image.MetadataImage;

/**
 * Forwards topic creation to the active controller, and waits briefly for the topics to appear in
 * this node's metadata. Owned by the data shard.
 */
public final class ForwardedCreation implements TopicCreator, MetadataListener {
  /** After this long, the reply is sent even if the topics are not in the local metadata yet. */
  private static final long WAIT_MS = 2_000;

  private static final short VERSION = 7;

  private final Forwarder forwarder;
  private final TopicCreator local;
  private final MetadataView view;
  private final Timers timers;
  private final String clientId;
  private final List<PendingReply> waiting = new ArrayList<>();
  private int correlationId;

  /** {@code local} calls the controller in this process. */
  public ForwardedCreation(
      Forwarder forwarder, TopicCreator local, MetadataView view, Timers timers, String clientId) {
    this.forwarder = forwarder;
    this.local = local;
    this.view = view;
    this.timers = timers;
    this.clientId = clientId;
  }

  @Override
  public void create(CreateTopicsRequestData request, Reply<CreateTopicsResponseData> reply) {
    List<String> names = request.topics().stream().map(CreatableTopic::name).toList();
    forwarder.forward(
        new RequestHeader(ApiKeys.CREATE_TOPICS, VERSION, clientId, correlationId++),
        new CreateTopicsRequest.Builder(request).build(VERSION),
        Forwarder.Caller.SELF,
        () -> local.create(request, reply),
        Reply.of(
            response -> await(new PendingReply(names, (CreateTopicsResponseData) response, reply)),
            reply::fail));
  }

  private void await(PendingReply pending) {
    if (pending.isVisibleIn(view.image())) {
      pending.complete();
    } else {
      waiting.add(pending);
      var _ =
          timers.schedule(
              WAIT_MS,
              () -> {
                if (waiting.remove(pending)) {
                  pending.complete();
                }
              });
    }
  }

  @Override
  public void onMetadataUpdate(MetadataDelta delta, MetadataImage image) {
    if (waiting.isEmpty()) {
      return;
    }
    List<PendingReply> visible = waiting.stream().filter(one -> one.isVisibleIn(image)).toList();
    waiting.removeAll(visible);
    visible.forEach(PendingReply::complete);
  }

  /** A reply that waits for its topics to appear in the metadata. */
  private record PendingReply(
      List<String> names,
      CreateTopicsResponseData response,
      Reply<CreateTopicsResponseData> reply) {
    boolean isVisibleIn(MetadataImage image) {
      return names.stream()
          .allMatch(name -> image.topics().getTopic(name) != null || isRejected(name));
    }

    private boolean isRejected(String name) {
      var result = response.topics().find(name);
      return result == null
          || (result.errorCode() != Errors.NONE.code()
              && result.errorCode() != Errors.TOPIC_ALREADY_EXISTS.code());
    }

    void complete() {
      reply.succeed(response);
    }
  }
}
