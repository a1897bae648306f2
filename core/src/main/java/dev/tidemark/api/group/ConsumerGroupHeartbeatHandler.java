package dev.tidemark.api.group;

import dev.tidemark.env.Randomness;
import dev.tidemark.group.GroupCoordination;
import dev.tidemark.metadata.ClusterFeatures;
import dev.tidemark.metadata.MetadataView;
import dev.tidemark.metadata.RandomIds;
import dev.tidemark.network.Request;
import dev.tidemark.network.RequestHandler;
import dev.tidemark.protocol.request.RegexLimit;
import org.apache.kafka.common.message.ConsumerGroupHeartbeatRequestData;
import org.apache.kafka.common.protocol.Errors;

/**
 * ConsumerGroupHeartbeat: joins or leaves a consumer group, or maintains the membership (KIP-848).
 */
public final class ConsumerGroupHeartbeatHandler implements RequestHandler {
  private static final short LAST_VERSION_WITH_GENERATED_ID = 0;
  private static final int JOIN = 0;

  private final GroupCoordination groups;
  private final MetadataView view;
  private final Randomness randomness;

  /** {@code randomness} generates the ids of members that join without one. */
  public ConsumerGroupHeartbeatHandler(
      GroupCoordination groups, MetadataView view, Randomness randomness) {
    this.groups = groups;
    this.view = view;
    this.randomness = randomness;
  }

  @Override
  public void handle(Request request) {
    if (!ClusterFeatures.hasConsumerGroups(view.image())) {
      request.fail(Errors.UNSUPPORTED_VERSION.exception());
      return;
    }
    ConsumerGroupHeartbeatRequestData data = request.data(ConsumerGroupHeartbeatRequestData.class);
    groups.checkCapacityFor(data.groupId(), request.client().principalAndHost());
    if (data.subscribedTopicRegex() != null) {
      RegexLimit.check(data.subscribedTopicRegex())
          .checkTopics(view.image().topics().topicsByName().keySet());
    }
    if (request.version() <= LAST_VERSION_WITH_GENERATED_ID
        && data.memberEpoch() == JOIN
        && data.memberId().isEmpty()) {
      // The coordinator would generate a random id that a simulation seed cannot reproduce.
      data.setMemberId(RandomIds.next(randomness).toString());
    }
    GroupResponder.whenDone(
        request,
        data.memberEpoch() == JOIN
            ? groups.joinConsumerGroup(request.context(), data)
            : groups.coordinator().consumerGroupHeartbeat(request.context(), data));
  }
}
