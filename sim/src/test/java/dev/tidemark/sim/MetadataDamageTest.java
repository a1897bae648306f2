package dev.tidemark.sim;

import static java.util.Objects.requireNonNull;
import static org.assertj.core.api.Assertions.assertThat;

import dev.tidemark.env.Directory;
import dev.tidemark.env.Directory.OpenMode;
import dev.tidemark.env.LogFile;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import org.apache.kafka.common.Uuid;
import org.apache.kafka.common.message.AddRaftVoterRequestData;
import org.apache.kafka.common.message.AddRaftVoterResponseData;
import org.apache.kafka.common.message.RemoveRaftVoterRequestData;
import org.apache.kafka.common.message.RemoveRaftVoterResponseData;
import org.apache.kafka.common.protocol.ApiKeys;
import org.apache.kafka.common.protocol.Errors;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/** Whole nodes with damaged metadata files. Each printed remedy is followed. */
class MetadataDamageTest {
  private static final String METADATA = "__cluster_metadata-0";
  private static final String BOTH = "broker,controller";
  private static final Map<String, String> SNAPSHOTS =
      Map.of("metadata.log.max.record.bytes.between.snapshots", "100");
  private static final Map<String, String> STATIC_VOTERS =
      Map.of(
          "controller.quorum.voters", "1@n1:9093,2@n2:9093,3@n3:9093",
          "controller.quorum.bootstrap.servers", "(unset)");
  private static final int IN_EPOCH = 14;
  private static final int IN_RECORDS = 66;

  private final SimulatedCluster cluster = new SimulatedCluster(1, null);
  private final List<String> topics = new ArrayList<>();

  private void start(Map<String, String> configs, String... roles) throws IOException {
    (roles.length == 0 ? cluster.standalone(configs) : cluster.formatted(List.of(roles), configs))
        .startAll();
    createTopics(3, 1_000);
  }

  private void createTopics(int count, long pauseMs) {
    List<ClusterNode> ready = cluster.all().stream().filter(ClusterNode::isReady).toList();
    for (int i = 0; i < count; i++) {
      String topic = "t" + cluster.scheduler.nowNs();
      assertThat(cluster.create(ready.get(0).id(), topic, 1, ready.size())).isEqualTo(Errors.NONE);
      topics.add(topic);
      cluster.scheduler.runForMs(pauseMs);
    }
  }

  private ClusterNode leader() {
    return cluster.all().stream().filter(ClusterNode::leadsQuorum).findFirst().orElseThrow();
  }

  private ClusterNode after(ClusterNode voter) {
    return cluster.node(voter.id() % 3 + 1);
  }

  private static Directory dir(ClusterNode node) {
    return node.metadataLogDir().directory(METADATA);
  }

  private static List<String> files(ClusterNode node, String suffix) throws IOException {
    return dir(node).list().stream().filter(name -> name.endsWith(suffix)).toList();
  }

  private static String latest(ClusterNode node, String suffix) throws IOException {
    return files(node, suffix).get(files(node, suffix).size() - 1);
  }

  /** The position of a batch; the last one is number 1. */
  private static int batchAt(ClusterNode node, String file, int fromEnd) throws IOException {
    ByteBuffer bytes = ByteBuffer.wrap(dir(node).readAll(file));
    List<Integer> positions = new ArrayList<>();
    for (int at = 0; at < bytes.limit(); at += 12 + bytes.getInt(at + 8)) {
      positions.add(at);
    }
    return positions.get(positions.size() - fromEnd);
  }

  private static void flip(ClusterNode node, String file, int position) {
    node.machine().disk().rot(dir(node).path() + "/" + file, position, 1);
  }

  private static void flipInBatch(ClusterNode node, String file, int fromEnd, int position)
      throws IOException {
    flip(node, file, batchAt(node, file, fromEnd) + position);
  }

  private static void truncate(ClusterNode node, String name, int size) throws IOException {
    try (LogFile file = dir(node).open(name, OpenMode.READ_WRITE)) {
      file.truncate(size);
    }
  }

  private static void cutLastBatch(ClusterNode node, int keptBytes) throws IOException {
    String segment = latest(node, ".log");
    truncate(node, segment, batchAt(node, segment, 1) + keptBytes);
  }

  private String failedStart(ClusterNode node) {
    node.start();
    cluster.await("the start to fail", () -> !node.failures().isEmpty());
    node.kill();
    return node.failures().remove(0);
  }

  private void assertHealthyWith(ClusterNode restarted) {
    restarted.start();
    cluster.awaitReady();
    createTopics(1, 3_000);
    assertThat(cluster.failures()).isEmpty();
    for (ClusterNode node : cluster.all()) {
      assertThat(requireNonNull(node.insight()).committed().topics().topicsByName().keySet())
          .containsExactlyInAnyOrderElementsOf(topics);
    }
  }

  @ParameterizedTest
  @ValueSource(strings = {"epoch", "records", "quorum-state"})
  void aDamagedVoterStopsAloneAndRejoinsAsAdvised(String damaged) throws IOException {
    start(damaged.equals("records") ? STATIC_VOTERS : Map.of(), BOTH, BOTH, BOTH);
    ClusterNode victim = after(leader());
    victim.kill();
    switch (damaged) {
      case "epoch" -> flipInBatch(victim, latest(victim, ".log"), 1, IN_EPOCH);
      case "records" -> flipInBatch(victim, latest(victim, ".log"), 2, IN_RECORDS);
      default -> flip(victim, damaged, "{'leaderId':".length());
    }
    createTopics(1, 0);

    int id = victim.id();
    assertThat(failedStart(victim))
        .contains("node " + id, "remove-voter " + id, "tidemark-refetch", "add-voter")
        .doesNotContain("truncate", "backup");

    removeVoter(id);
    victim.metadataLogDir().delete(METADATA);
    assertThat(failedStart(victim)).contains("is missing or empty");
    dir(victim).create();
    dir(victim).writeAtomically("tidemark-refetch", new byte[0]);
    assertHealthyWith(victim);
    addVoter(victim);

    ClusterNode former = leader();
    former.kill(); // so that the quorum needs the repaired voter
    cluster.scheduler.runForMs(12_000);
    createTopics(1, 0);
    assertHealthyWith(former);
    assertThat(victim.metadataLogDir().list()).noneMatch(name -> name.endsWith("-stray"));
  }

  /** As in a cluster that has grown from one voter. */
  @Test
  void aVoterThatLostTheRecordsOfTheOtherVotersRejoinsAsAdvised() throws IOException {
    start(Map.of(), BOTH, BOTH, BOTH);
    ClusterNode first = leader();
    List<ClusterNode> others = List.of(after(first), after(after(first)));
    others.forEach(node -> removeVoter(node.id()));
    createTopics(1, 1_000);
    String segment = latest(first, ".log");
    int sizeAsOnlyVoter = Math.toIntExact(dir(first).size(segment));
    others.forEach(this::addVoter);
    first.kill();
    truncate(first, segment, sizeAsOnlyVoter);
    cluster.scheduler.runForMs(12_000);

    assertThat(failedStart(first))
        .containsSubsequence("remove-voter " + first.id(), "no other voter", "from a backup");
    removeVoter(first.id());
    first.metadataLogDir().delete(METADATA);
    dir(first).create();
    dir(first).writeAtomically("tidemark-refetch", new byte[0]);
    assertHealthyWith(first);
    assertThat(dir(first).list()).doesNotContain("tidemark-refetch");
    addVoter(first);
  }

  private void removeVoter(int id) {
    var remove =
        new RemoveRaftVoterRequestData()
            .setClusterId(cluster.clusterId())
            .setVoterId(id)
            .setVoterDirectoryId(new Uuid(77, id));
    var removed =
        cluster.call(
            leader().id(), ApiKeys.REMOVE_RAFT_VOTER, 0, remove, RemoveRaftVoterResponseData.class);
    assertThat(removed.errorCode()).isZero();
  }

  private void addVoter(ClusterNode node) {
    var add =
        new AddRaftVoterRequestData()
            .setClusterId(cluster.clusterId())
            .setTimeoutMs(5_000)
            .setVoterId(node.id())
            .setVoterDirectoryId(new Uuid(77, node.id()));
    add.listeners()
        .add(
            new AddRaftVoterRequestData.Listener()
                .setName("CONTROLLER")
                .setHost(node.host())
                .setPort(ClusterNode.CONTROLLER_PORT));
    var added =
        cluster.call(leader().id(), ApiKeys.ADD_RAFT_VOTER, 0, add, AddRaftVoterResponseData.class);
    assertThat(added.errorCode()).isZero();
  }

  @Test
  void aDamagedObserverFetchesTheLogAgainAsAdvised() throws IOException {
    start(Map.of(), BOTH, "broker");
    ClusterNode victim = cluster.node(2);
    victim.kill();
    flipInBatch(victim, latest(victim, ".log"), 2, IN_RECORDS);

    assertThat(failedStart(victim)).contains("node 2", "out of the log directory");
    victim.metadataLogDir().delete(METADATA);
    assertHealthyWith(victim);
  }

  @Test
  void aNodeThatRemembersItsLeaderButLostTheVoterSetRegisters() throws IOException {
    start(Map.of(), BOTH, "broker");
    ClusterNode victim = cluster.node(2);
    victim.kill();
    dir(victim).delete(latest(victim, ".log"));
    assertHealthyWith(victim);
  }

  @Test
  void aVoterThatLostCommittedRecordsElectsNoLeaderThatLacksThem() throws IOException {
    start(Map.of(), BOTH, BOTH, BOTH);
    ClusterNode complete = leader();
    ClusterNode victim = after(complete);
    ClusterNode lagging = after(victim);
    lagging.kill();
    createTopics(1, 1_000);
    complete.kill();
    victim.kill();
    cutLastBatch(victim, 20);

    victim.start();
    lagging.start();
    cluster.scheduler.runForMs(10_000);
    assertHealthyWith(complete);
  }

  @Test
  void votersThatAllLostCommittedRecordsAreRestoredAsAdvised() throws IOException {
    start(Map.of(), BOTH, BOTH);
    cluster.all().forEach(node -> node.machine().disk().backUp());
    for (ClusterNode node : cluster.all()) {
      node.kill();
      cutLastBatch(node, 0);
      node.start();
    }
    cluster.scheduler.runForMs(10_000);
    assertThat(cluster.all()).noneMatch(ClusterNode::leadsQuorum);

    for (ClusterNode node : cluster.all()) {
      node.kill();
      node.restoreBackup();
    }
    cluster.node(1).start();
    assertHealthyWith(cluster.node(2));
  }

  @ParameterizedTest
  @ValueSource(strings = {"flipped", "emptied", "deleted"})
  void aLeaderReplacesADamagedSnapshotThatAVoterNeeds(String how) throws IOException {
    start(SNAPSHOTS, BOTH, BOTH, BOTH);
    ClusterNode leader = leader();
    after(leader).kill();
    createTopics(4, 11_000);
    String snapshot = latest(leader, ".checkpoint");
    switch (how) {
      case "flipped" -> flipInBatch(leader, snapshot, 2, IN_RECORDS);
      case "emptied" -> truncate(leader, snapshot, 0);
      default -> dir(leader).delete(snapshot);
    }
    assertHealthyWith(after(leader));
  }

  /** Snapshots are not checked for these fields, since nothing may depend on them. */
  @ParameterizedTest
  @ValueSource(ints = {0, 7, 12, 15})
  void offsetsAndEpochsWithinASnapshotDoNotMatter(int position) throws IOException {
    start(SNAPSHOTS, BOTH, "broker");
    cluster.node(2).kill();
    cluster.node(2).metadataLogDir().delete(METADATA);
    createTopics(1, 11_000);
    String snapshot = latest(leader(), ".checkpoint");
    for (int batch = 1; batch <= 3; batch++) {
      int at = batchAt(leader(), snapshot, batch) + position;
      leader().machine().disk().rot(dir(leader()).path() + "/" + snapshot, at, 0x80);
    }
    assertHealthyWith(cluster.node(2));
  }

  /** The only voter cannot leave the work to another. */
  @ParameterizedTest
  @ValueSource(ints = {7, 10, IN_EPOCH, 15, 16, IN_RECORDS})
  void aLeaderReplacesADamagedBatchWithASnapshot(int position) throws IOException {
    start(Map.of(), BOTH, "broker");
    cluster.node(2).kill();
    createTopics(3, 0);
    flipInBatch(leader(), latest(leader(), ".log"), 2, position);
    assertHealthyWith(cluster.node(2));

    cluster.node(1).kill();
    assertHealthyWith(cluster.node(1));
  }

  private ClusterNode startAlone(Map<String, String> configs, boolean isStandalone)
      throws IOException {
    start(configs, isStandalone ? new String[0] : new String[] {BOTH});
    return cluster.node(1);
  }

  @ParameterizedTest
  @ValueSource(booleans = {true, false})
  void damageThatASnapshotCoversStopsNoNode(boolean isStandalone) throws IOException {
    ClusterNode node = startAlone(SNAPSHOTS, isStandalone);
    createTopics(2, 11_000);
    node.kill();
    flip(node, files(node, ".log").get(0), IN_RECORDS);
    assertHealthyWith(node);
  }

  /** Giving up only metadata would issue the producer ids and epochs in the partitions again. */
  @ParameterizedTest
  @CsvSource({"true,true", "true,false", "false,true", "false,false"})
  void aSingleNodeIsRestoredFromABackupAsAdvised(boolean isStandalone, boolean isShortened)
      throws IOException {
    ClusterNode node = startAlone(Map.of(), isStandalone);
    node.machine().disk().backUp();
    createTopics(1, 1_000);
    node.kill();
    if (isShortened) {
      cutLastBatch(node, 20);
    } else {
      flipInBatch(node, latest(node, ".log"), 2, IN_RECORDS);
    }

    for (int start = 0; start < 2; start++) {
      assertThat(failedStart(node))
          .contains(
              "node 1", isStandalone || isShortened ? "from a backup" : "troubleshoot/metadata.md")
          .doesNotContain("truncate", "tidemark-committed-offset");
    }
    assertThat(node.metadataLogDir().list()).noneMatch(name -> name.endsWith("-stray"));
    node.restoreBackup();
    topics.remove(3);
    assertHealthyWith(node);
  }

  @Test
  void theBrokersOfAnOnlyVoterAreRestoredWithIt() throws IOException {
    start(Map.of(), BOTH, "broker");
    cluster.all().forEach(node -> node.machine().disk().backUp());
    createTopics(1, 1_000);
    cluster.all().forEach(ClusterNode::kill);
    cutLastBatch(cluster.node(1), 0);

    assertThat(failedStart(cluster.node(1))).contains("node 1", "every node from a backup");
    cluster.all().forEach(ClusterNode::restoreBackup);
    topics.remove(3);
    cluster.node(2).start();
    assertHealthyWith(cluster.node(1));
  }

  @ParameterizedTest
  @CsvSource({"quorum-state,true", "quorum-state,false", "tidemark-owner,true"})
  void aSingleNodeLosesNothingWithAFileThatItAdvisesToDelete(String file, boolean isStandalone)
      throws IOException {
    ClusterNode node = startAlone(Map.of(), isStandalone);
    node.kill();
    flip(node, file, 12);

    assertThat(failedStart(node)).contains(isStandalone ? "delete " + file : file + " is damaged");
    dir(node).delete(file);
    assertHealthyWith(node);
  }
}
