package dev.tidemark.sim;

import static org.assertj.core.api.Assertions.assertThat;

import dev.tidemark.protocol.AdminErrors;
import dev.tidemark.protocol.AdminRequests;
import dev.tidemark.sim.load.RoutingClient;
import dev.tidemark.sim.load.RoutingClient.Work;
import java.io.IOException;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.function.BiConsumer;
import org.apache.kafka.common.internals.Topic;
import org.apache.kafka.common.message.FindCoordinatorRequestData;
import org.apache.kafka.common.message.MetadataResponseData;
import org.apache.kafka.common.protocol.ApiKeys;
import org.apache.kafka.common.protocol.ApiMessage;
import org.apache.kafka.common.protocol.Errors;
import org.apache.kafka.metadata.PartitionRegistration;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.EnumSource;
import org.junit.jupiter.params.provider.ValueSource;

/** What an application sees of network faults, with the default timeouts and in virtual time. */
class NetworkCutTest {
  private static final String TOPIC = "orders";

  private WatchedCluster watched;
  private SimulatedCluster cluster;

  private void start(int seed, boolean votersApart) throws IOException {
    watched = new WatchedCluster(seed, votersApart);
    cluster = watched.cluster;
  }

  private ClusterNode brokerBesideController() {
    return cluster.brokers().stream().filter(one -> one != watched.active()).findFirst().get();
  }

  private void create(String topic, ClusterNode leader) {
    int id = leader.id();
    create(topic, List.of(id, id % 3 + 1, (id + 1) % 3 + 1));
  }

  private void create(String topic, List<Integer> replicas) {
    create(topic, replicas, Map.of());
  }

  private void create(String topic, List<Integer> replicas, Map<String, String> configs) {
    int id = replicas.get(0);
    var request = AdminRequests.createTopic(topic, List.of(replicas), configs);
    assertThat(
            AdminErrors.first(
                cluster.call(id, ApiKeys.CREATE_TOPICS, 7, request, ApiMessage.class)))
        .isEqualTo(Errors.NONE);
  }

  private PartitionRegistration state(String topic) {
    return watched.image().topics().getTopic(topic).partitions().get(0);
  }

  private List<RoutingClient> clients(ClusterNode leader, Work... works) {
    create(TOPIC, leader);
    create(Topic.GROUP_METADATA_TOPIC_NAME, leader);
    List<RoutingClient> clients =
        Arrays.stream(works).map(work -> new RoutingClient(cluster, TOPIC, work, 20)).toList();
    watched.msUntil(() -> clients.stream().allMatch(one -> one.successes() > 2));
    return clients;
  }

  /** For each client, the longest time without a success. */
  private long[] pausesMs(List<RoutingClient> clients, long forMs) {
    int[] seen = clients.stream().mapToInt(RoutingClient::successes).toArray();
    long[] lastMs = new long[seen.length];
    long[] longestMs = new long[seen.length];
    for (long ms = 10; ms <= forMs; ms += 10) {
      watched.runForMs(10);
      for (int i = 0; i < seen.length; i++) {
        longestMs[i] = Math.max(longestMs[i], ms - lastMs[i]);
        lastMs[i] = clients.get(i).successes() > seen[i] ? ms : lastMs[i];
        seen[i] = clients.get(i).successes();
      }
    }
    return longestMs;
  }

  private void forEachPeer(ClusterNode node, BiConsumer<String, String> action) {
    cluster.all().stream()
        .filter(peer -> peer != node)
        .forEach(peer -> action.accept(node.host(), peer.host()));
  }

  @ParameterizedTest
  @CsvSource({
    "1,full,false",
    "2,inbound,false",
    "3,outbound,false",
    "4,controller,false",
    "5,full,true",
    "6,controller,true"
  })
  void clientsLeaveALeaderThatIsCutOff(int seed, String cut, boolean votersApart)
      throws IOException {
    start(seed, votersApart);
    ClusterNode leader = brokerBesideController();
    List<RoutingClient> clients = clients(leader, Work.values());

    switch (cut) {
      case "full" -> forEachPeer(leader, cluster.network::cut);
      case "outbound" -> forEachPeer(leader, cluster.network::cutOneWay);
      case "inbound" -> forEachPeer(leader, (own, peer) -> cluster.network.cutOneWay(peer, own));
      default -> cluster.network.cut(leader.host(), watched.active().host());
    }

    assertThat(Arrays.stream(pausesMs(clients, 7_000))).allMatch(ms -> ms < 4_000);
    assertThat(state(TOPIC).leader).isNotEqualTo(leader.id());
  }

  @Test
  void clientsLeaveALeaderThatWasTheActiveController() throws IOException {
    start(1, false);
    ClusterNode leader = watched.active();
    List<RoutingClient> clients = clients(leader, Work.values());

    forEachPeer(leader, cluster.network::cut);

    assertThat(Arrays.stream(pausesMs(clients, 9_000))).allMatch(ms -> ms < 7_000);
  }

  @ParameterizedTest
  @ValueSource(ints = {1, 2, 3, 4})
  void clientsLeaveTwoBrokersThatAreCutOffTogether(int seed) throws IOException {
    watched =
        new WatchedCluster(
            seed, List.of("broker", "broker", "broker", "broker", "broker", "controller"));
    cluster = watched.cluster;
    create(TOPIC, List.of(1, 3, 4));
    create("idle", List.of(2, 4, 5));
    List<RoutingClient> clients = List.of(new RoutingClient(cluster, TOPIC, Work.PRODUCE, 20));
    watched.runForMs(500);

    for (int other = 3; other <= 6; other++) {
      cluster.network.cut(cluster.hostOf(1), cluster.hostOf(other));
      cluster.network.cut(cluster.hostOf(2), cluster.hostOf(other));
    }

    assertThat(pausesMs(clients, 8_000)[0]).isLessThan(6_000);
  }

  @ParameterizedTest
  @ValueSource(ints = {1, 2})
  void clientsLeaveABrokerThatIsCutOffWithTheFollowerOfAnotherPartition(int seed)
      throws IOException {
    watched =
        new WatchedCluster(
            seed, List.of("broker", "broker", "broker", "broker", "broker", "controller"));
    cluster = watched.cluster;
    create(TOPIC, List.of(1, 3, 4));
    create(Topic.GROUP_METADATA_TOPIC_NAME, List.of(1, 3, 4));
    create("pair", List.of(1, 2));
    List<RoutingClient> clients =
        Arrays.stream(Work.values())
            .map(one -> new RoutingClient(cluster, TOPIC, one, 20))
            .toList();
    watched.msUntil(() -> clients.stream().allMatch(one -> one.successes() > 2));

    for (int other = 3; other <= 6; other++) {
      cluster.network.cut(cluster.hostOf(1), cluster.hostOf(other));
      cluster.network.cut(cluster.hostOf(2), cluster.hostOf(other));
    }

    assertThat(Arrays.stream(pausesMs(clients, 50_000))).allMatch(ms -> ms < 45_000);
  }

  @Test
  void aBrokerThatIsCutOffListsItselfButLeadsNothing() throws IOException {
    start(1, false);
    ClusterNode broker = watched.active();
    forEachPeer(broker, cluster.network::cut);
    watched.runForMs(5_000);

    MetadataResponseData response = cluster.metadata(broker.id(), "t");

    List<Integer> listed = response.brokers().stream().map(one -> one.nodeId()).toList();
    assertThat(listed).containsExactly(1, 2, 3);
    assertThat(leadersOf(response, "t")).contains(-1).doesNotContain(broker.id());
  }

  @ParameterizedTest
  @EnumSource(Work.class)
  void aClientResumesWithoutTheBrokerThatDiedDuringMaintenance(Work work) throws IOException {
    start(1, false);
    List<RoutingClient> clients = clients(cluster.node(3), work);
    cluster.node(1).stop();
    watched.msUntil(() -> cluster.node(1).isStopped());
    watched.runForMs(1_000);
    cluster.node(2).kill();
    watched.runForMs(35_000);
    int before = clients.getFirst().successes();

    cluster.node(1).start();
    watched.runForMs(15_000);

    assertThat(clients.getFirst().successes()).isGreaterThan(before);
  }

  /**
   * Kafka lists no fenced broker either, and a client without errors asks only every five minutes.
   */
  @Test
  void aClientThatKnowsOnlyADeadBrokerResumesAfterItsRestart() throws IOException {
    watched = WatchedCluster.withOneVoter(1);
    cluster = watched.cluster;
    create(TOPIC, List.of(2, 1, 3), Map.of("min.insync.replicas", "1"));
    List<ClusterNode> others = List.of(cluster.node(1), cluster.node(3));
    others.forEach(ClusterNode::kill);
    watched.msUntil(() -> watched.fenced.size() == 2);
    watched.runForMs(500);
    assertThat(cluster.metadata(2, TOPIC).brokers()).hasSize(1);
    RoutingClient client = new RoutingClient(cluster, TOPIC, Work.PRODUCE, 20);
    watched.msUntil(() -> client.successes() > 0);
    others.forEach(ClusterNode::start);
    watched.msUntil(() -> state(TOPIC).isr.length == 3);

    cluster.node(2).kill();

    assertThat(pausesMs(List.of(client), 8_000)[0]).isLessThan(4_000);
  }

  @Test
  void theLastBrokerThatRunsKeepsItsClients() throws IOException {
    start(1, false);
    create(TOPIC, cluster.node(3));
    cluster.node(1).kill();
    cluster.node(2).kill();
    watched.runForMs(8_000);

    var request = new FindCoordinatorRequestData().setCoordinatorKeys(List.of("g"));
    for (int i = 0; i < 3; i++) { // each call would fail on a connection that is closing
      assertThat(leadersOf(cluster.metadata(3, TOPIC), TOPIC)).containsExactly(-1);
      assertThat(cluster.tryCall(3, ApiKeys.FIND_COORDINATOR, 4, request)).isNotNull();
    }
  }

  @Test
  void theOnlyBrokerSendsNoClientElsewhere() throws IOException {
    ClusterDriver driver = new ClusterDriver(1, 1, Map.of("tidemark.leader.lease", "strict"));
    driver.create(Topic.GROUP_METADATA_TOPIC_NAME, List.of(1));
    driver.create(TOPIC, List.of(1));
    driver.broker(2).kill();
    driver.runForMs(10_000);
    assertThat(driver.produceAll(1, TOPIC, "v")).isEqualTo(Errors.NOT_LEADER_OR_FOLLOWER);

    for (int i = 0; i < 3; i++) { // each call would fail on a connection that is closing
      var request = new FindCoordinatorRequestData().setCoordinatorKeys(List.of("g"));
      assertThat(driver.cluster().tryCall(1, ApiKeys.FIND_COORDINATOR, 4, request)).isNotNull();
    }
  }

  @Test
  void aBrokerThatStillServesAPartitionKeepsItsConnections() throws IOException {
    watched = WatchedCluster.withOneVoter(1);
    cluster = watched.cluster;
    create("pair", List.of(1, 2));
    create("single", List.of(1));
    create("stuck", List.of(1, 3));
    cluster.node(4).kill();
    cluster.node(3).kill();
    RoutingClient served = new RoutingClient(cluster, "pair", Work.PRODUCE, 20);
    watched.runForMs(7_000);
    int successes = served.successes();

    for (int i = 0; i < 3; i++) { // each call would fail on a connection that is closing
      MetadataResponseData response = cluster.metadata(1, "pair", "single", "stuck");
      assertThat(leadersOf(response, "pair")).containsExactly(1);
      assertThat(leadersOf(response, "single")).containsExactly(-1);
      assertThat(leadersOf(response, "stuck")).containsExactly(-1);
    }
    watched.msUntil(() -> served.successes() > successes);
    for (int i = 0; i < 3; i++) {
      watched.runForMs(6_000);
      assertThat(leadersOf(cluster.metadata(1, "pair"), "pair")).containsExactly(1);
    }

    cluster.node(4).start();
    watched.msUntil(() -> cluster.node(1).insight().mayServe());
    assertThat(leadersOf(cluster.metadata(1, "single"), "single")).containsExactly(1);
  }

  @Test
  void aClientThatAsksEverySecondIsNotSentElsewhereByAShortLapseOfTheLease() throws IOException {
    watched = WatchedCluster.withOneVoter(1);
    cluster = watched.cluster;
    create("pair", List.of(1, 2));

    for (int second = 0; second < 20; second++) {
      if (second == 12) {
        cluster.node(4).kill();
      }
      watched.runForMs(1_000);
      assertThat(leadersOf(cluster.metadata(1, "pair"), "pair")).containsExactly(1);
    }
  }

  @Test
  void aClientThatWaitsForANewTopicKeepsTheLeaderThatServesIt() throws IOException {
    watched = WatchedCluster.withOneVoter(1);
    cluster = watched.cluster;
    create("pair", List.of(1, 2));
    cluster.node(4).kill();
    RoutingClient served = new RoutingClient(cluster, "pair", Work.PRODUCE, 20);

    for (int second = 0; second < 30; second++) {
      watched.runForMs(1_000);
      assertThat(leadersOf(cluster.metadata(1, "pair", "new"), "pair")).containsExactly(1);
    }
    assertThat(served.successes()).isPositive();
  }

  private static List<Integer> leadersOf(MetadataResponseData response, String topic) {
    return response.topics().find(topic).partitions().stream().map(one -> one.leaderId()).toList();
  }

  @ParameterizedTest
  @ValueSource(booleans = {true, false})
  void aFollowerThatReturnsFromACutDelaysNoCommit(boolean hasWritesDuringCut) throws IOException {
    start(1, false);
    ClusterNode follower = brokerBesideController();
    List<RoutingClient> clients = new ArrayList<>();
    create(TOPIC, watched.active());
    if (hasWritesDuringCut) {
      clients.add(new RoutingClient(cluster, TOPIC, Work.PRODUCE, 20));
    }
    watched.runForMs(500);
    forEachPeer(follower, cluster.network::cut);
    watched.runForMs(15_000);

    forEachPeer(
        follower,
        (own, peer) -> {
          cluster.network.healWithBackoff(own, peer);
          cluster.network.healWithBackoff(peer, own);
        });
    if (!hasWritesDuringCut) {
      watched.msUntil(() -> !watched.image().cluster().broker(follower.id()).fenced());
      clients.add(new RoutingClient(cluster, TOPIC, Work.PRODUCE, 20));
    }

    assertThat(pausesMs(clients, 4_000)[0]).isLessThan(200);
    assertThat(state(TOPIC).isr).hasSize(3);
  }

  @Test
  void aFollowerThatIsSlowerThanTheOthersRejoinsUnderSteadyWrites() throws IOException {
    start(1, false);
    ClusterNode follower = brokerBesideController();
    ClusterNode leader = watched.active();
    create(TOPIC, leader);
    new RoutingClient(cluster, TOPIC, Work.PRODUCE, 5);
    follower.kill();
    watched.msUntil(() -> state(TOPIC).isr.length == 2);

    cluster.network.distance(follower.host(), leader.host(), 150);
    cluster.network.distance(leader.host(), follower.host(), 150);
    follower.start();

    assertThat(watched.msUntil(() -> state(TOPIC).isr.length == 3)).isLessThan(10_000);
  }

  @Test
  void aFollowerBehindAVerySlowLinkDelaysCommitsOnlyBrieflyAndRejoinsLater() throws IOException {
    start(1, true);
    ClusterNode leader = cluster.brokers().get(0);
    ClusterNode follower = cluster.brokers().get(1);
    create(TOPIC, leader);
    RoutingClient client = new RoutingClient(cluster, TOPIC, Work.PRODUCE, 5);
    follower.kill();
    watched.msUntil(() -> state(TOPIC).isr.length == 2);

    cluster.network.distance(follower.host(), leader.host(), 700);
    cluster.network.distance(leader.host(), follower.host(), 700);
    follower.start();

    int seen = 0;
    long lastSuccessMs = 0;
    for (long ms = 0; state(TOPIC).isr.length == 2; ms += 10) {
      lastSuccessMs = client.successes() > seen ? ms : lastSuccessMs;
      seen = client.successes();
      assertThat(ms - lastSuccessMs)
          .as("the pause at %d ms", ms)
          .isLessThan(ms < 30_000 ? 700 : 4_000);
      assertThat(ms).isLessThan(60_000);
      watched.runForMs(10);
    }
  }

  @Test
  void withoutAQuorumANewTopicHoldsUpItsConnectionOnlyBriefly() throws IOException {
    watched = WatchedCluster.withOneVoter(1);
    cluster = watched.cluster;
    cluster.node(4).kill();

    assertThat(msToRespond("first")).isLessThan(500);
    assertThat(msToRespond("first")).isLessThan(10);
    assertThat(msToRespond("second")).isLessThan(10);

    cluster.node(4).start();
    watched.msUntil(() -> watched.image().topics().getTopic("second") != null);
    watched.runForMs(1_000);
    assertThat(cluster.metadata(1, "third").topics().find("third").errorCode()).isZero();
  }

  @Test
  void aBrokerWithoutALeaseDoesNotWaitForANewTopic() throws IOException {
    watched = WatchedCluster.withOneVoter(1);
    cluster = watched.cluster;
    cluster.node(4).kill();
    watched.runForMs(4_000);

    assertThat(msToRespond("first")).isLessThan(10);
  }

  private long msToRespond(String topic) {
    long startMs = cluster.violations.nowMs();
    assertThat(cluster.metadata(1, topic).topics().find(topic).errorCode())
        .isEqualTo(Errors.UNKNOWN_TOPIC_OR_PARTITION.code());
    return cluster.violations.nowMs() - startMs;
  }

  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  void aFirewallThatRefusesOnlyTheControllerGetsNoLiveBrokerFenced(boolean votersApart)
      throws IOException {
    start(1, votersApart);
    ClusterNode broker = brokerBesideController();

    cluster.network.refuse(watched.active().host(), broker.host());

    while (broker.insight().mayServe() && cluster.violations.nowMs() < 10_000) {
      assertThat(watched.fenced).isEmpty();
      watched.runForMs(10);
    }
    cluster.network.heal();
    watched.runForMs(3_000);
    broker.kill();
    assertThat(watched.msUntilReplaced(broker)).isLessThan(200);
  }

  @ParameterizedTest
  @ValueSource(ints = {22, 23, 25}) // seeds with a split vote near the end of the stall
  void votersElectSoonAfterTheirDisksAreFastAgain(int seed) throws IOException {
    start(seed, false);
    long endMs = cluster.violations.nowMs() + 20_000;
    for (ClusterNode node : cluster.all()) {
      node.machine()
          .disk()
          .faults()
          .syncCost(bytes ->
              cluster.scheduler.spend(
                  Math.max(0, Math.min(4_000, endMs - cluster.violations.nowMs())) * 1_000_000));
    }
    cluster.scheduler.runForMs(20_000);

    long ms =
        watched.msUntil(() -> cluster.all().stream().allMatch(one -> one.insight().mayServe()));
    assertThat(ms).isLessThan(6_000);
  }
}
