package dev.tidemark.server.dashboard;

import dev.tidemark.server.http.HttpException;
import dev.tidemark.server.survey.OffsetTarget;
import io.netty.handler.codec.http.HttpResponseStatus;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.stream.IntStream;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.acl.AclOperation;
import org.apache.kafka.common.message.AlterShareGroupOffsetsRequestData;
import org.apache.kafka.common.message.AlterShareGroupOffsetsResponseData;
import org.apache.kafka.common.message.OffsetCommitRequestData;
import org.apache.kafka.common.message.OffsetCommitResponseData;
import org.apache.kafka.common.protocol.Errors;
import org.apache.kafka.common.requests.ListOffsetsRequest;
import org.apache.kafka.common.resource.ResourceType;

/** Sets a group's offsets in one topic. The coordinator is called with this node's credentials. */
record OffsetReset(PageRoutes.Request in, GroupDescription group, String topic) {
  private static final int COMMIT_VERSION = 9;

  static Change plan(PageRoutes.Request in) {
    String id = in.parameters().text("group");
    String topic = in.parameters().topic();
    in.viewer().require(AclOperation.READ, ResourceType.GROUP, id);
    in.viewer().require(AclOperation.READ, ResourceType.TOPIC, topic);
    GroupDescription group =
        in.groups()
            .find(id)
            .orElseThrow(() ->
                new HttpException(
                    HttpResponseStatus.NOT_FOUND,
                    Errors.GROUP_ID_NOT_FOUND.name(),
                    "There is no group " + id + "."));
    if (!group.members().isEmpty()) {
      Change.check(
          Errors.NON_EMPTY_GROUP.code(), "The group has members. Stop its consumers first.");
    }
    return new OffsetReset(in, group, topic).plan();
  }

  private Change plan() {
    int only =
        in.parameters()
            .number("partition", 0, in.layout().requireTopic(topic).partitions().size() - 1, -1);
    List<TopicPartition> partitions =
        in.layout().partitionsOf(topic).filter(one -> only < 0 || one.partition() == only).toList();
    Map<Integer, Long> offsets = new TreeMap<>();
    List<String> effects = new ArrayList<>();
    long skipped = 0;
    for (OffsetTarget target : targets(partitions)) {
      Long old = group.committed().get(target.partition());
      offsets.put(target.partition().partition(), target.nearest());
      effects.add(
          "%s: %s -> %s"
              .formatted(target.partition(), Objects.toString(old, "no offset"), target.nearest()));
      skipped += target.skippedFrom(old);
    }
    return Change.of(
        effects,
        skipped == 0
            ? List.of()
            : List.of("The group skips " + skipped + " offsets that it has not read."),
        partitions.stream()
            .map(one -> String.valueOf(group.committed().get(one)))
            .toList()
            .toString(),
        () -> commit(offsets));
  }

  private List<OffsetTarget> targets(List<TopicPartition> partitions) {
    List<Long> starts = offsets(partitions, ListOffsetsRequest.EARLIEST_TIMESTAMP);
    List<Long> ends = offsets(partitions, ListOffsetsRequest.LATEST_TIMESTAMP);
    List<OffsetTarget> latest =
        IntStream.range(0, partitions.size())
            .mapToObj(
                i -> new OffsetTarget(partitions.get(i), ends.get(i), starts.get(i), ends.get(i)))
            .toList();
    if (in.parameters().has("timestamp")) {
      long timestamp = in.parameters().number("timestamp", 0, Long.MAX_VALUE);
      if (OffsetTarget.isInFuture(timestamp)) {
        throw HttpException.invalid(
            "That time is in the future. To skip all records, give latest.");
      }
      List<Long> found = offsets(partitions, timestamp);
      return IntStream.range(0, found.size())
          .mapToObj(i -> latest.get(i).atTime(found.get(i)))
          .toList();
    }
    String to = in.parameters().text("to");
    if (to.equals("earliest") || to.equals("latest")) {
      return to.equals("earliest")
          ? latest.stream().map(one -> one.at(one.earliest())).toList()
          : latest;
    }
    if (partitions.size() > 1 || !to.matches("\\d+")) {
      throw HttpException.invalid(
          "Give earliest, latest, a time such as 2026-01-31 09:00, or an offset with its partition.");
    }
    return List.of(latest.get(0).at(in.parameters().number("to", starts.get(0), ends.get(0))));
  }

  private List<Long> offsets(List<TopicPartition> partitions, long timestamp) {
    Map<TopicPartition, Long> found =
        new LogOffsets(in.layout(), in.calls()).at(Set.copyOf(partitions), timestamp);
    return partitions.stream()
        .map(one ->
            Optional.ofNullable(found.get(one))
                .orElseThrow(() ->
                    HttpException.unavailable(
                        Errors.LEADER_NOT_AVAILABLE,
                        "No leader of " + one + " responds, so nothing was changed.")))
        .toList();
  }

  private void commit(Map<Integer, Long> offsets) {
    BrokerCalls.Peer coordinator =
        in.calls().require(in.groups().coordinator(group.id()), peer -> peer);
    if (group.protocol().equals("share")) {
      commitShare(coordinator, offsets);
      return;
    }
    var one = new OffsetCommitRequestData.OffsetCommitRequestTopic().setName(topic);
    offsets.forEach((index, offset) ->
        one.partitions()
            .add(
                new OffsetCommitRequestData.OffsetCommitRequestPartition()
                    .setPartitionIndex(index)
                    .setCommittedOffset(offset)));
    var response =
        (OffsetCommitResponseData)
            Change.send(
                coordinator,
                new OffsetCommitRequestData().setGroupId(group.id()).setTopics(List.of(one)),
                COMMIT_VERSION);
    response
        .topics()
        .forEach(result ->
            result.partitions().forEach(partition -> Change.check(partition.errorCode(), null)));
  }

  private void commitShare(BrokerCalls.Peer coordinator, Map<Integer, Long> offsets) {
    var one =
        new AlterShareGroupOffsetsRequestData.AlterShareGroupOffsetsRequestTopic()
            .setTopicName(topic);
    offsets.forEach((index, offset) ->
        one.partitions()
            .add(
                new AlterShareGroupOffsetsRequestData.AlterShareGroupOffsetsRequestPartition()
                    .setPartitionIndex(index)
                    .setStartOffset(offset)));
    var request = new AlterShareGroupOffsetsRequestData().setGroupId(group.id());
    request.topics().add(one);
    var response = (AlterShareGroupOffsetsResponseData) Change.send(coordinator, request, 0);
    Change.check(response.errorCode(), response.errorMessage());
    response
        .responses()
        .forEach(result ->
            result
                .partitions()
                .forEach(
                    partition -> Change.check(partition.errorCode(), partition.errorMessage())));
  }
}
