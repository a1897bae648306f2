package dev.tidemark.api.access;

import static org.apache.kafka.common.acl.AclOperation.DESCRIBE;
import static org.apache.kafka.common.resource.ResourceType.GROUP;
import static org.apache.kafka.common.resource.ResourceType.TOPIC;

import dev.tidemark.acl.Permissions;
import dev.tidemark.api.AuthorizedOperations;
import dev.tidemark.api.Topologies;
import dev.tidemark.network.Request;
import java.util.List;
import java.util.stream.Stream;
import org.apache.kafka.common.message.StreamsGroupDescribeRequestData;
import org.apache.kafka.common.message.StreamsGroupDescribeResponseData;
import org.apache.kafka.common.message.StreamsGroupDescribeResponseData.DescribedGroup;
import org.apache.kafka.common.message.StreamsGroupDescribeResponseData.TopicInfo;
import org.apache.kafka.common.message.StreamsGroupHeartbeatRequestData;
import org.apache.kafka.common.protocol.Errors;

/** The rules of the APIs of Streams groups. The handler checks the creation of internal topics. */
final class StreamsRules {
  private StreamsRules() {}

  static boolean heartbeat(Request request, Permissions caller) {
    StreamsGroupHeartbeatRequestData data = request.data(StreamsGroupHeartbeatRequestData.class);
    return GroupRules.subscriber(
        request,
        caller,
        data.groupId(),
        data.topology() == null ? null : Topologies.topicsOf(data.topology()));
  }

  static boolean describe(Request request, Permissions caller) {
    List<String> groups = request.data(StreamsGroupDescribeRequestData.class).groupIds();
    return new Filter<>(request, StreamsGroupDescribeResponseData.class)
        .precheck(
            caller,
            response -> response.groups().stream().flatMap(group -> topicsOf(group)).distinct(),
            topic -> caller.has(DESCRIBE, TOPIC, topic))
        .amend(response ->
            response.setGroups(Filter.map(response.groups(), one -> visible(one, caller))))
        .remove(
            groups,
            group -> caller.check(DESCRIBE, GROUP, group),
            (response, group, error) -> response.groups().add(failed(group, error)))
        .admitIfAny(groups);
  }

  private static Stream<String> topicsOf(DescribedGroup group) {
    if (group.topology() == null || group.topology().subtopologies() == null) {
      return Stream.empty();
    }
    return group.topology().subtopologies().stream()
        .flatMap(one ->
            Stream.of(
                one.sourceTopics().stream(),
                one.repartitionSinkTopics().stream(),
                one.repartitionSourceTopics().stream().map(TopicInfo::name),
                one.stateChangelogTopics().stream().map(TopicInfo::name)))
        .flatMap(names -> names);
  }

  private static DescribedGroup visible(DescribedGroup group, Permissions caller) {
    return topicsOf(group).distinct().allMatch(topic -> caller.allows(DESCRIBE, TOPIC, topic))
        ? group.setAuthorizedOperations(
            AuthorizedOperations.granted(
                group.authorizedOperations(), caller, GROUP, group.groupId()))
        : failed(group.groupId(), Errors.TOPIC_AUTHORIZATION_FAILED)
            .setErrorMessage("The group uses topics that the client may not describe.");
  }

  private static DescribedGroup failed(String group, Errors error) {
    return new DescribedGroup().setGroupId(group).setErrorCode(error.code());
  }
}
