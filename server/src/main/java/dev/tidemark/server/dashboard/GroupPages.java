package dev.tidemark.server.dashboard;

import static org.apache.kafka.common.acl.AclOperation.DESCRIBE;
import static org.apache.kafka.common.internals.Topic.GROUP_METADATA_TOPIC_NAME;
import static org.apache.kafka.common.resource.ResourceType.GROUP;

import dev.tidemark.server.http.HttpException;
import dev.tidemark.server.http.Viewer;
import io.netty.handler.codec.http.HttpResponseStatus;
import java.util.Comparator;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import org.apache.kafka.common.message.ListGroupsRequestData;
import org.apache.kafka.common.message.ListGroupsResponseData;
import org.apache.kafka.common.message.ListGroupsResponseData.ListedGroup;
import org.apache.kafka.common.protocol.Errors;
import org.jspecify.annotations.Nullable;

/** The list of consumer groups, and one group's members and lag. */
record GroupPages(ClusterLayout layout, BrokerCalls calls, Viewer viewer) {
  private static final int LIST_VERSION = 4;
  private static final Comparator<@Nullable Long> LARGEST_FIRST =
      Comparator.nullsLast(Comparator.<Long>reverseOrder());

  /**
   * {@code lag}, {@code members} and {@code protocol} are null if they are unknown, or hidden by
   * ACLs.
   */
  record Row(
      String id,
      String state,
      List<String> topics,
      @Nullable Long lag,
      @Nullable Integer members,
      @Nullable String protocol) {}

  record Member(String id, String clientId, String host, int partitions) {}

  record Detail(
      String state,
      String protocol,
      int coordinator,
      @Nullable Long lag,
      Page<Member> members,
      Page<GroupLag.Row> partitions) {}

  /** Describes only the groups on the page. */
  Page<Row> byName(String filter, int requestedPage) {
    Page<ListedGroup> page = Page.of(list(filter), requestedPage);
    return page.withRows(rows(page.rows()));
  }

  /** Describes every group that matches the filter. */
  List<Row> byLag(String filter) {
    return rows(list(filter)).stream()
        .sorted((a, b) -> LARGEST_FIRST.compare(a.lag(), b.lag()))
        .toList();
  }

  private List<ListedGroup> list(String filter) {
    List<ListedGroup> all =
        calls.askAll(
            layout.leadersOf(GROUP_METADATA_TOPIC_NAME),
            peer -> {
              var response =
                  (ListGroupsResponseData) peer.call(new ListGroupsRequestData(), LIST_VERSION);
              BrokerCalls.check(response.errorCode());
              return response.groups();
            });
    // While a coordinator moves, two brokers can list the same group.
    Map<String, ListedGroup> byId = new TreeMap<>();
    all.stream()
        .filter(one -> one.groupId().contains(filter))
        .forEach(one -> byId.put(one.groupId(), one));
    if (!viewer.mayDescribeCluster()) {
      byId.keySet().retainAll(viewer.allowed(DESCRIBE, GROUP, byId.keySet()));
    }
    return List.copyOf(byId.values());
  }

  private List<Row> rows(List<ListedGroup> listed) {
    Set<String> allowed =
        viewer.allowed(DESCRIBE, GROUP, listed.stream().map(ListedGroup::groupId).toList());
    if (allowed.size() < listed.size()) {
      calls.note("A group's members and lag need Describe permission on the group and its topics.");
    }
    List<GroupDescription> groups =
        calls.askOwners(
            allowed, this::coordinator, ids -> peer -> GroupDescription.fetch(peer, ids));
    GroupLag lag = new GroupLag(layout, calls, viewer, groups);
    Map<String, Row> rows = new LinkedHashMap<>();
    listed.forEach(one ->
        rows.put(
            one.groupId(), new Row(one.groupId(), one.groupState(), List.of(), null, null, null)));
    for (GroupDescription one : groups) {
      rows.put(
          one.id(),
          new Row(
              one.id(),
              one.state(),
              lag.topics(one),
              GroupLag.total(lag.rows(one)),
              one.members().size(),
              one.protocol()));
    }
    return List.copyOf(rows.values());
  }

  Detail describe(String id, int partitionPage, int memberPage) {
    viewer.require(DESCRIBE, GROUP, id);
    GroupDescription group =
        find(id)
            .orElseThrow(() ->
                new HttpException(
                    HttpResponseStatus.NOT_FOUND,
                    Errors.GROUP_ID_NOT_FOUND.name(),
                    "There is no group " + id + "."));
    GroupLag lag = new GroupLag(layout, calls, viewer, List.of(group));
    List<GroupLag.Row> partitions =
        lag.rows(group).stream().sorted((a, b) -> LARGEST_FIRST.compare(a.lag(), b.lag())).toList();
    List<Member> members =
        group.members().stream()
            .map(one ->
                new Member(
                    one.id(), one.clientId(), one.host(), lag.countVisible(one.assignment())))
            .sorted(Comparator.comparing(Member::id))
            .toList();
    return new Detail(
        group.state(),
        group.protocol(),
        coordinator(id),
        GroupLag.total(partitions),
        Page.of(members, memberPage),
        Page.of(partitions, partitionPage));
  }

  Optional<GroupDescription> find(String id) {
    if (layout.leadersOf(GROUP_METADATA_TOPIC_NAME).isEmpty()) {
      return Optional.empty();
    }
    int coordinator = layout.requireLeader(layout.partitionFor(GROUP_METADATA_TOPIC_NAME, id));
    return calls.require(coordinator, peer -> GroupDescription.fetch(peer, List.of(id))).stream()
        .findFirst();
  }

  int coordinator(String id) {
    return layout.leader(layout.partitionFor(GROUP_METADATA_TOPIC_NAME, id));
  }
}
