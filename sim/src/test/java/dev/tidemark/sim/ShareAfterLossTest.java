package dev.tidemark.sim;

import static org.apache.kafka.clients.consumer.AcknowledgeType.ACCEPT;
import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.util.List;
import java.util.Map;
import org.apache.kafka.common.internals.Topic;
import org.apache.kafka.common.protocol.Errors;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** What a share group has finished does not apply to other records at the same offsets. */
class ShareAfterLossTest extends ShareGroupFixture {
  private static final int COORDINATOR = 3;
  private static final String[] LOSSY = {
    "min.insync.replicas", "1", "unclean.leader.election.enable", "true"
  };

  private int members;

  /** Both replicas get the offsets 0 to 4, and broker 2 then stops. */
  private void startWithOneReplicaLeft(Map<String, String> configs) throws IOException {
    cluster = new ClusterDriver(1, 3, configs);
    cluster.create("t", List.of(1, 2), LOSSY);
    addCoordinators();
    produce(5);
    cluster.broker(2).kill();
    cluster.await(() -> cluster.isr("t").size() == 1);
  }

  private void addCoordinators() {
    cluster.create(Topic.GROUP_METADATA_TOPIC_NAME, List.of(COORDINATOR));
    cluster.create(STATE, List.of(COORDINATOR));
    configure("share.auto.offset.reset", "earliest");
  }

  private void replaceLeader(int leader, int successor) {
    cluster.broker(leader).kill();
    cluster.disconnect(leader);
    cluster.broker(successor).start();
    cluster.await(() -> cluster.leads(successor, "t") && cluster.broker(successor).isReady());
  }

  private ShareClient client() {
    return new ShareClient(cluster, "m" + members++, "t").bootstrappedAt(COORDINATOR);
  }

  /** What a new member gets. */
  private List<String> deliveries(int leader) {
    ShareClient member = client().join().with(request -> request.setMaxWaitMs(3_000));
    List<String> delivered = member.fetch(leader);
    member.leave();
    return delivered;
  }

  private void accept(int leader, long first, long last) {
    ShareClient member = client().join();
    assertThat(member.fetch(leader)).isNotEmpty();
    assertThat(member.acknowledge(leader, first, last, ACCEPT)).isEqualTo(Errors.NONE);
    member.leave();
  }

  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  void newRecordsAtFinishedOffsetsAreDelivered(boolean loadsBeforeTheWrite) throws IOException {
    startWithOneReplicaLeft(Map.of());
    produce(5);
    accept(1, 0, 9);
    replaceLeader(1, 2);
    if (loadsBeforeTheWrite) {
      assertThat(deliveries(2)).isEmpty();
    }

    produce(2, 7);

    assertThat(deliveries(2)).containsExactly("5-11#1");
    accept(2, 5, 11);
    replaceLeader(2, 2);
    assertThat(deliveries(2)).isEmpty();
  }

  @Test
  void recordsBeforeTheLossKeepTheirState() throws IOException {
    startWithOneReplicaLeft(Map.of());
    produce(5);
    accept(1, 2, 7);
    replaceLeader(1, 2);
    produce(2, 7);

    assertThat(deliveries(2)).containsExactly("0-1#2", "5-11#1");
    assertThat(client().progress(COORDINATOR)).containsExactly(0L, 9L);
  }

  @Test
  void recordsThatReturnWithAnEarlierLeaderAreDelivered() throws IOException {
    startWithOneReplicaLeft(Map.of());
    produce(5);
    replaceLeader(1, 2);
    produce(2, 3);
    accept(2, 0, 7);

    replaceLeader(2, 1);

    assertThat(deliveries(1)).containsExactly("5-9#1");
  }

  @Test
  void theLossIsFoundAfterTheStateWasPrunedAndLoadedAgain() throws IOException {
    startWithOneReplicaLeft(
        Map.of(
            "share.coordinator.cold.partition.snapshot.interval.ms",
            "2000",
            "share.coordinator.state.topic.prune.interval.ms",
            "2000"));
    produce(5);
    accept(1, 0, 9);
    long written = cluster.endOffset(COORDINATOR, STATE);
    cluster.await(() -> cluster.leader(COORDINATOR, STATE).log().logStartOffset() >= written);
    cluster.broker(COORDINATOR).kill();
    cluster.broker(COORDINATOR).start();
    cluster.await(() -> cluster.broker(COORDINATOR).isReady());
    replaceLeader(1, 2);
    produce(2, 7);

    assertThat(deliveries(2)).containsExactly("5-11#1");
  }

  @Test
  void anElectionWithoutALossKeepsAResetBeyondTheLogEnd() throws IOException {
    startWithOneReplicaLeft(Map.of());
    accept(1, 0, 4);
    assertThat(client().reset(8)).isEqualTo(Errors.NONE);
    assertThat(deliveries(1)).isEmpty();
    replaceLeader(1, 2);
    produce(2, 5);

    assertThat(deliveries(2)).containsExactly("8-9#1");
  }

  @Test
  void recordsWrittenAfterAPowerLossAreDelivered() throws IOException {
    cluster = new ClusterDriver(1, 3);
    cluster.create("t", List.of(1), "flush.messages", "1000000");
    addCoordinators();
    produce(400);
    accept(1, 0, 399);
    cluster.broker(1).powerLoss();
    cluster.disconnect(1);
    cluster.broker(1).start();
    cluster.await(() -> cluster.leads(1, "t") && cluster.broker(1).isReady());
    assertThat(cluster.endOffset(1, "t")).isZero();
    produce(3);

    assertThat(deliveries(1)).containsExactly("0-2#1");
  }

  @Test
  void aMirrorDeliversWhatReplacesRecordsThatItsSourceHasLost() throws IOException {
    LinkedClusters both = new LinkedClusters();
    cluster = both.mirror;
    both.source.create("t", LinkedClusters.ALL, LOSSY);
    both.createMirror("t");
    addCoordinators();
    LinkedClusters.write(both.source, "t", "kept");
    LinkedClusters.leaveFirstBrokerAlone(both.source, "t");
    LinkedClusters.write(both.source, "t", "lost");
    both.awaitEqual("t");
    accept(1, 0, 1);

    LinkedClusters.electSecondBrokerUncleanly(both.source, "t");
    LinkedClusters.write(both.source, "t", "other");
    both.awaitEqual("t");

    assertThat(deliveries(1)).containsExactly("1-1#1");
  }
}
