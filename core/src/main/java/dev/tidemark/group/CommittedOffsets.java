package dev.tidemark.group;

import dev.tidemark.env.Shard;
import dev.tidemark.shard.Join;
import java.net.InetAddress;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.Iterator;
import java.util.List;
import java.util.function.Consumer;
import java.util.stream.Stream;
import org.apache.kafka.common.message.DescribeShareGroupOffsetsRequestData.DescribeShareGroupOffsetsRequestGroup;
import org.apache.kafka.common.message.ListGroupsRequestData;
import org.apache.kafka.common.message.ListGroupsResponseData.ListedGroup;
import org.apache.kafka.common.message.OffsetFetchRequestData.OffsetFetchRequestGroup;
import org.apache.kafka.common.message.OffsetFetchResponseData.OffsetFetchResponseGroup;
import org.apache.kafka.common.network.ClientInformation;
import org.apache.kafka.common.network.ListenerName;
import org.apache.kafka.common.protocol.ApiKeys;
import org.apache.kafka.common.requests.RequestContext;
import org.apache.kafka.common.requests.RequestHeader;
import org.apache.kafka.common.security.auth.KafkaPrincipal;
import org.apache.kafka.common.security.auth.SecurityProtocol;
import org.apache.kafka.coordinator.group.Group;
import org.apache.kafka.coordinator.group.GroupCoordinator;

/**
 * Lists one coordinator's groups with their committed offsets, one group per event on the data
 * shard.
 */
public final class CommittedOffsets {
  // Clients decide how many groups exist, so these limits bound the size of a metrics scrape.
  private static final int MAX_GROUPS = 1_000;
  private static final int MAX_OFFSETS = 10_000;

  /** A share group's lag comes from other brokers, for which a scrape waits this long. */
  private static final long SHARE_WAIT_MS = 2_000;

  private final GroupCoordinator coordinator;
  private final Shard shard;
  private final Consumer<List<GroupStatus>> callback;
  private final List<GroupStatus> groups = new ArrayList<>();
  private final List<ListedGroup> shareGroups = new ArrayList<>();
  private int offsetCount;
  private boolean done;

  private CommittedOffsets(
      GroupCoordinator coordinator, Shard shard, Consumer<List<GroupStatus>> callback) {
    this.coordinator = coordinator;
    this.shard = shard;
    this.callback = callback;
  }

  /**
   * Calls back on the shard with the groups sorted by id, or with an empty list while the
   * coordinator is loading.
   */
  public static void list(
      GroupCoordination coordination, Shard shard, Consumer<List<GroupStatus>> callback) {
    if (!coordination.mayHaveGroups()) {
      callback.accept(List.of());
      return;
    }
    coordination.whenStarted(
        () -> new CommittedOffsets(coordination.coordinator(), shard, callback).start());
  }

  private void start() {
    Detour.whenComplete(
        shard,
        coordinator.listGroups(context(ApiKeys.LIST_GROUPS), new ListGroupsRequestData()),
        (response, failure) -> {
          List<ListedGroup> listed = failure == null ? response.groups() : List.of();
          fetchNext(
              listed.stream()
                  .sorted(Comparator.comparing(ListedGroup::groupId))
                  .limit(MAX_GROUPS)
                  .iterator());
        });
  }

  private void fetchNext(Iterator<ListedGroup> remaining) {
    if (!remaining.hasNext() || offsetCount >= MAX_OFFSETS) {
      addShareGroups();
      return;
    }
    ListedGroup group = remaining.next();
    if (group.groupType().equals(Group.GroupType.SHARE.toString())) {
      shareGroups.add(group);
      shard.execute(() -> fetchNext(remaining));
      return;
    }
    OffsetFetchRequestGroup all =
        new OffsetFetchRequestGroup().setGroupId(group.groupId()).setTopics(null);
    Detour.whenComplete(
        shard,
        coordinator.fetchOffsets(context(ApiKeys.OFFSET_FETCH), all, false),
        (response, failure) -> {
          if (failure == null) {
            add(group, response);
          }
          shard.execute(() -> fetchNext(remaining));
        });
  }

  private void addShareGroups() {
    if (!shareGroups.isEmpty()) {
      shard.timers().schedule(SHARE_WAIT_MS, this::finish);
    }
    Join all = Join.of(shareGroups.size(), this::finish);
    for (ListedGroup group : shareGroups) {
      var request =
          new DescribeShareGroupOffsetsRequestGroup().setGroupId(group.groupId()).setTopics(null);
      Detour.whenComplete(
          shard,
          coordinator.describeShareGroupAllOffsets(
              context(ApiKeys.DESCRIBE_SHARE_GROUP_OFFSETS), request),
          (response, failure) -> {
            if (failure == null) {
              add(
                  group,
                  response.topics().stream()
                      .flatMap(topic ->
                          topic.partitions().stream()
                              .filter(one -> one.lag() >= 0)
                              .map(one ->
                                  new GroupStatus.Offset(
                                      topic.topicName(),
                                      one.partitionIndex(),
                                      one.startOffset(),
                                      one.lag()))));
            }
            all.arrive();
          });
    }
  }

  private void finish() {
    if (!done) {
      done = true;
      callback.accept(List.copyOf(groups));
    }
  }

  private void add(ListedGroup group, OffsetFetchResponseGroup response) {
    add(
        group,
        response.topics().stream()
            .flatMap(topic ->
                topic.partitions().stream()
                    .map(one ->
                        new GroupStatus.Offset(
                            topic.name(), one.partitionIndex(), one.committedOffset()))));
  }

  private void add(ListedGroup group, Stream<GroupStatus.Offset> found) {
    List<GroupStatus.Offset> offsets =
        found.filter(one -> one.offset() >= 0).limit(MAX_OFFSETS - offsetCount).toList();
    offsetCount += offsets.size();
    groups.add(new GroupStatus(group.groupId(), group.groupState(), offsets));
  }

  private static RequestContext context(ApiKeys api) {
    return new RequestContext(
        new RequestHeader(api, api.latestVersion(), "monitor", 0),
        "monitor",
        InetAddress.getLoopbackAddress(),
        KafkaPrincipal.ANONYMOUS,
        ListenerName.forSecurityProtocol(SecurityProtocol.PLAINTEXT),
        SecurityProtocol.PLAINTEXT,
        ClientInformation.EMPTY,
        false);
  }
}
