package dev.tidemark.api.group;

import dev.tidemark.api.AuthorizedOperations;
import dev.tidemark.group.GroupCoordination;
import dev.tidemark.group.ShareCoordination;
import dev.tidemark.metadata.ClusterFeatures;
import dev.tidemark.metadata.MetadataView;
import dev.tidemark.network.Request;
import dev.tidemark.network.Steps;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.stream.Collectors;
import org.apache.kafka.common.errors.InvalidRequestException;
import org.apache.kafka.common.errors.UnsupportedVersionException;
import org.apache.kafka.common.message.AlterShareGroupOffsetsRequestData;
import org.apache.kafka.common.message.DeleteShareGroupOffsetsRequestData;
import org.apache.kafka.common.message.DescribeShareGroupOffsetsRequestData;
import org.apache.kafka.common.message.DescribeShareGroupOffsetsRequestData.DescribeShareGroupOffsetsRequestGroup;
import org.apache.kafka.common.message.DescribeShareGroupOffsetsResponseData;
import org.apache.kafka.common.message.DescribeShareGroupOffsetsResponseData.DescribeShareGroupOffsetsResponseGroup;
import org.apache.kafka.common.message.ShareGroupDescribeRequestData;
import org.apache.kafka.common.message.ShareGroupDescribeResponseData;
import org.apache.kafka.common.message.ShareGroupHeartbeatRequestData;
import org.apache.kafka.common.protocol.Errors;
import org.apache.kafka.common.requests.ApiError;
import org.apache.kafka.image.MetadataImage;

/** The APIs of share groups that the group and share coordinators serve (KIP-932). */
public final class ShareGroupHandlers {
  private static final int MAX_MEMBER_ID_LENGTH = 36;

  private final GroupCoordination groups;
  private final MetadataView view;

  public ShareGroupHandlers(GroupCoordination groups, MetadataView view) {
    this.groups = groups;
    this.view = view;
  }

  /** Throws unless the cluster has share groups. */
  public static void requireEnabled(MetadataImage image) {
    if (!ClusterFeatures.hasShareGroups(image)) {
      throw new UnsupportedVersionException(
          "Share groups need share.version 1. Upgrade all nodes, then run 'tidemark feature upgrade'.");
    }
  }

  /** Serves any of the five APIs through which brokers read and change stored state. */
  public static void handleState(Request request, ShareCoordination coordination) {
    GroupResponder.whenDone(request, coordination.handle(request.body().data()));
  }

  public void heartbeat(Request request) {
    requireEnabled(view.image());
    ShareGroupHeartbeatRequestData data = request.data(ShareGroupHeartbeatRequestData.class);
    if (data.memberId().isEmpty() || data.memberId().length() > MAX_MEMBER_ID_LENGTH) {
      throw new InvalidRequestException("Invalid member id in the request.");
    }
    groups.checkCapacityFor(data.groupId(), request.client().principalAndHost());
    groups.checkStorable(request.sizeInBytes());
    GroupResponder.whenDone(
        request, groups.coordinator().shareGroupHeartbeat(request.context(), data));
  }

  public void describe(Request request) {
    requireEnabled(view.image());
    ShareGroupDescribeRequestData data = request.data(ShareGroupDescribeRequestData.class);
    GroupResponder.thenRun(
        request,
        groups.coordinator().shareGroupDescribe(request.context(), data.groupIds()),
        described -> {
          described.stream()
              .filter(group -> group.errorCode() == Errors.NONE.code())
              .forEach(group ->
                  group.setAuthorizedOperations(
                      AuthorizedOperations.group(data.includeAuthorizedOperations())));
          Steps.respond(
              request,
              new ShareGroupDescribeResponseData().setGroups(described),
              described.stream()
                  .flatMap(group -> group.members().stream())
                  .mapToInt(member -> member.assignment().topicPartitions().size())
                  .sum());
        });
  }

  public void describeOffsets(Request request) {
    requireEnabled(view.image());
    List<CompletableFuture<DescribeShareGroupOffsetsResponseGroup>> all =
        request.data(DescribeShareGroupOffsetsRequestData.class).groups().stream()
            .map(group ->
                offsetsOf(request, group)
                    .exceptionally(failure -> {
                      ApiError error = ApiError.fromThrowable(failure);
                      return new DescribeShareGroupOffsetsResponseGroup()
                          .setGroupId(group.groupId())
                          .setErrorCode(error.error().code())
                          .setErrorMessage(error.message());
                    }))
            .toList();
    GroupResponder.whenDone(
        request,
        CompletableFuture.allOf(all.toArray(CompletableFuture[]::new)),
        done ->
            new DescribeShareGroupOffsetsResponseData()
                .setGroups(
                    all.stream()
                        .map(CompletableFuture::join)
                        .collect(Collectors.toCollection(ArrayList::new))));
  }

  private CompletableFuture<DescribeShareGroupOffsetsResponseGroup> offsetsOf(
      Request request, DescribeShareGroupOffsetsRequestGroup group) {
    return group.topics() == null
        ? groups.coordinator().describeShareGroupAllOffsets(request.context(), group)
        : groups.coordinator().describeShareGroupOffsets(request.context(), group);
  }

  public void alterOffsets(Request request) {
    requireEnabled(view.image());
    AlterShareGroupOffsetsRequestData data = request.data(AlterShareGroupOffsetsRequestData.class);
    groups.checkCapacityFor(data.groupId(), request.client().principalAndHost());
    for (var topic : data.topics()) {
      if (topic.partitions().stream()
          .anyMatch(one -> one.partitionIndex() < 0 || one.startOffset() < -1)) {
        throw new InvalidRequestException(
            "A partition must not be negative, nor a start offset below -1.");
      }
    }
    GroupResponder.whenDone(
        request,
        groups.coordinator().alterShareGroupOffsets(request.context(), data.groupId(), data));
  }

  public void deleteOffsets(Request request) {
    requireEnabled(view.image());
    GroupResponder.whenDone(
        request,
        groups
            .coordinator()
            .deleteShareGroupOffsets(
                request.context(), request.data(DeleteShareGroupOffsetsRequestData.class)));
  }
}
