package dev.tidemark.sim;

import static java.util.Objects.requireNonNull;
import static org.assertj.core.api.Assertions.assertThat;

import dev.tidemark.protocol.AdminErrors;
import dev.tidemark.protocol.AdminRequests;
import dev.tidemark.sim.SimulatedCluster.Sent;
import java.io.IOException;
import java.util.List;
import java.util.Map;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.IntFunction;
import java.util.stream.IntStream;
import org.apache.kafka.common.config.ConfigResource;
import org.apache.kafka.common.protocol.ApiKeys;
import org.apache.kafka.common.protocol.ApiMessage;
import org.apache.kafka.common.protocol.Errors;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Many admin requests arrive at once, each on its own connection. Syncs take 5 ms. */
class AdminBurstTest {
  private static final int REQUESTS = 1_000;

  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  void configChangesShareCommits(boolean hasOneVoter) throws IOException {
    WatchedCluster watched =
        hasOneVoter
            ? new WatchedCluster(1, List.of("broker,controller", "broker", "broker"))
            : new WatchedCluster(1, false);

    List<Sent> burst = burst(watched, watched.active().id(), REQUESTS, AdminBurstTest::groupChange);

    assertThat(msUntilDone(watched, burst)).isLessThan(500);
    assertThat(errors(burst)).containsOnly(Errors.NONE);
    assertThat(watched.image().configs().resourceData().keySet())
        .filteredOn(resource -> resource.type() == ConfigResource.Type.GROUP)
        .hasSize(REQUESTS);
  }

  @Test
  void forwardedChangesShareCommits() throws IOException {
    WatchedCluster watched = new WatchedCluster(1, true);

    List<Sent> burst = burst(watched, 1, REQUESTS, AdminBurstTest::groupChange);

    assertThat(msUntilDone(watched, burst)).isLessThan(4_000);
    assertThat(errors(burst)).containsOnly(Errors.NONE);
  }

  @Test
  void waitingRequestsDoNotMultiplyTheRetries() throws IOException {
    WatchedCluster watched = new WatchedCluster(1, true);
    AtomicInteger attempts = new AtomicInteger();
    watched.cluster.network.closeInsteadOfSending(
        frame -> frame.isRequest(ApiKeys.ENVELOPE) && attempts.incrementAndGet() < 300);
    List<Sent> burst = burst(watched, 1, 100, AdminBurstTest::groupChange);

    watched.runForMs(1_000);
    assertThat(attempts.get()).isBetween(20, 200);

    var _ = msUntilDone(watched, burst);
    assertThat(errors(burst)).containsOnly(Errors.NONE);
  }

  @Test
  void ofCreationsWithEqualOrCollidingNamesOneSucceeds() throws IOException {
    WatchedCluster watched = new WatchedCluster(1, false);
    IntFunction<ApiMessage> creation =
        i -> AdminRequests.createTopic((i % 2 == 0 ? "n." : "n_") + i / 4, 1, 1, Map.of());

    List<Sent> burst = burst(watched, watched.active().id(), 80, creation);

    var _ = msUntilDone(watched, burst);
    assertThat(errors(burst)).filteredOn(Errors.NONE::equals).hasSize(20);
    assertThat(watched.image().topics().topicsById()).hasSize(21);
  }

  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  void requestsThatEachNeedACommitDelayNoFailoverAndNoOtherClient(boolean votersApart)
      throws IOException {
    WatchedCluster watched = new WatchedCluster(1, votersApart);
    int broker = votersApart ? 1 : watched.active().id();
    ClusterNode lost = watched.cluster.node(broker % 3 + 1);
    assertThat(watched.cluster.create(broker, "moved", 1, 3)).isEqualTo(Errors.NONE);
    IntFunction<ApiMessage> reordering =
        i ->
            AdminRequests.reassign(
                "moved", 0, List.of(i % 3 + 1, (i + 1) % 3 + 1, (i + 2) % 3 + 1));
    List<Sent> burst = burst(watched, broker, REQUESTS, reordering);
    watched.runForMs(200);

    Sent other =
        watched.cluster.sendAs(
            "other",
            broker,
            ClusterNode.PORT,
            ApiKeys.INCREMENTAL_ALTER_CONFIGS,
            1,
            groupChange(0));
    assertThat(msUntilDone(watched, List.of(other))).isLessThan(200);
    watched.runForMs(3_500);
    lost.kill();

    assertThat(watched.msUntilReplaced(lost)).isLessThan(300);
    assertThat(burst).anyMatch(Sent::isPending);
    assertThat(watched.fenced).containsExactly(lost.id());
  }

  private static ApiMessage groupChange(int number) {
    return AdminRequests.alterConfig(
        ConfigResource.Type.GROUP, "g" + number, "share.auto.offset.reset", "earliest");
  }

  private static List<Sent> burst(
      WatchedCluster watched, int broker, int count, IntFunction<ApiMessage> requests) {
    watched.setSyncMs(watched.voters(), 5);
    return IntStream.range(0, count)
        .mapToObj(requests)
        .map(request -> {
          ApiKeys api = ApiKeys.forId(request.apiKey());
          return watched.cluster.send(broker, ClusterNode.PORT, api, api.latestVersion(), request);
        })
        .toList();
  }

  private static long msUntilDone(WatchedCluster watched, List<Sent> burst) {
    int epoch = watched.quorumEpoch();
    long ms = watched.msUntil(() -> burst.stream().noneMatch(Sent::isPending));
    assertThat(watched.fenced).isEmpty();
    assertThat(watched.quorumEpoch()).isEqualTo(epoch);
    return ms;
  }

  private static List<Errors> errors(List<Sent> burst) {
    return burst.stream().map(sent -> AdminErrors.first(requireNonNull(sent.response()))).toList();
  }
}
