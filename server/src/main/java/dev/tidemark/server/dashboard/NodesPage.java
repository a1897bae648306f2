package dev.tidemark.server.dashboard;

import dev.tidemark.protocol.field.SoftwareVersionField;
import dev.tidemark.quorum.QuorumVoter;
import dev.tidemark.server.dashboard.BrokerCalls.Peer;
import java.io.IOException;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.TreeSet;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import java.util.stream.Stream;
import org.apache.kafka.common.internals.Topic;
import org.apache.kafka.common.message.ApiVersionsRequestData;
import org.apache.kafka.common.message.ApiVersionsResponseData;
import org.apache.kafka.common.message.DescribeLogDirsRequestData;
import org.apache.kafka.common.message.DescribeLogDirsResponseData;
import org.apache.kafka.common.message.DescribeLogDirsResponseData.DescribeLogDirsResult;
import org.apache.kafka.common.message.DescribeQuorumResponseData;
import org.apache.kafka.common.message.DescribeQuorumResponseData.ReplicaState;
import org.apache.kafka.common.protocol.Errors;
import org.apache.kafka.common.requests.DescribeQuorumRequest;
import org.jspecify.annotations.Nullable;

/** The nodes' releases and log directories, and the state of the controller quorum. */
record NodesPage(ClusterLayout layout, BrokerCalls calls, Executor callers) {
  private static final int API_VERSIONS_VERSION = 4;
  private static final int LOG_DIRS_VERSION = 4;
  private static final int QUORUM_VERSION = 2;

  /** The only release that does not report its version. */
  private static final String UNREPORTED_VERSION = "0.1.0";

  /**
   * The page.
   *
   * @param reports by node id, for the nodes that responded
   * @param controllers the voters, which are known even without a quorum
   * @param quorum null if no active controller responded
   */
  record Nodes(Map<Integer, Report> reports, Set<Integer> controllers, @Nullable Quorum quorum) {}

  record Report(String version, List<LogDir> logDirs) {}

  record LogDir(String path, boolean online, long totalBytes, long usableBytes) {}

  record Quorum(int leaderId, int leaderEpoch, long highWatermark, List<Member> members) {}

  /**
   * A lag is null if the member has not fetched from, or caught up with, this active controller.
   */
  record Member(int id, boolean voter, @Nullable Long lagOffsets, @Nullable Long lagMs) {}

  Nodes describe() {
    Set<Integer> controllers =
        new TreeSet<>(calls.voters().stream().map(QuorumVoter::nodeId).toList());
    Set<Integer> all = new TreeSet<>(controllers);
    all.addAll(layout.brokerIds());
    var quorum = CompletableFuture.supplyAsync(() -> Optional.ofNullable(quorum()), callers);
    return new Nodes(calls.ask(all, this::report), controllers, quorum.join().orElse(null));
  }

  private Report report(Peer peer) throws IOException {
    var request =
        new ApiVersionsRequestData()
            .setClientSoftwareName("tidemark-dashboard")
            .setClientSoftwareVersion(SoftwareVersionField.CURRENT);
    SoftwareVersionField.request(request);
    String version =
        SoftwareVersionField.get(
            (ApiVersionsResponseData) peer.call(request, API_VERSIONS_VERSION));
    List<DescribeLogDirsResult> directories =
        layout.brokerIds().contains(peer.node().id())
            ? logDirs(peer, new DescribeLogDirsRequestData())
            : List.of();
    return new Report(
        Objects.requireNonNullElse(version, UNREPORTED_VERSION),
        directories.stream()
            .map(one ->
                new LogDir(
                    one.logDir(),
                    one.errorCode() == Errors.NONE.code(),
                    one.totalBytes(),
                    one.usableBytes()))
            .toList());
  }

  static List<DescribeLogDirsResult> logDirs(Peer peer, DescribeLogDirsRequestData request)
      throws IOException {
    var response = (DescribeLogDirsResponseData) peer.call(request, LOG_DIRS_VERSION);
    BrokerCalls.check(response.errorCode());
    return response.results();
  }

  private @Nullable Quorum quorum() {
    try {
      var response =
          (DescribeQuorumResponseData)
              calls
                  .self()
                  .call(
                      DescribeQuorumRequest.singletonRequest(
                          Topic.CLUSTER_METADATA_TOPIC_PARTITION),
                      QUORUM_VERSION);
      BrokerCalls.check(response.errorCode());
      var quorum = response.topics().get(0).partitions().get(0);
      BrokerCalls.check(quorum.errorCode());
      // The latest timestamp is the active controller's own: the current time on its clock.
      long nowMs =
          quorum.currentVoters().stream()
              .mapToLong(ReplicaState::lastCaughtUpTimestamp)
              .max()
              .orElse(0);
      return new Quorum(
          quorum.leaderId(),
          quorum.leaderEpoch(),
          quorum.highWatermark(),
          Stream.concat(quorum.currentVoters().stream(), quorum.observers().stream())
              .map(one ->
                  member(one, quorum.currentVoters().contains(one), quorum.highWatermark(), nowMs))
              .sorted(
                  Comparator.comparing((Member one) -> !one.voter()).thenComparingInt(Member::id))
              .toList());
    } catch (IOException e) {
      calls.note("No data from the active controller: " + e.getMessage() + ".");
      return null;
    }
  }

  private static Member member(ReplicaState state, boolean voter, long highWatermark, long nowMs) {
    return new Member(
        state.replicaId(),
        voter,
        state.logEndOffset() < 0 ? null : Math.max(0, highWatermark - state.logEndOffset()),
        state.lastCaughtUpTimestamp() < 0
            ? null
            : Math.max(0, nowMs - state.lastCaughtUpTimestamp()));
  }
}
