package dev.tidemark.sim;

import static dev.tidemark.sim.LinkedClusters.ALL;
import static dev.tidemark.sim.LinkedClusters.deleteRecords;
import static dev.tidemark.sim.LinkedClusters.lostTails;
import static dev.tidemark.sim.LinkedClusters.records;
import static dev.tidemark.sim.LinkedClusters.setState;
import static dev.tidemark.sim.LinkedClusters.write;
import static org.assertj.core.api.Assertions.assertThat;

import dev.tidemark.link.MirrorStatus;
import dev.tidemark.metadata.CommitConfig;
import dev.tidemark.replica.PartitionFollower;
import dev.tidemark.virtual.SeededRandomness;
import java.io.IOException;
import java.util.List;
import org.apache.kafka.common.config.ConfigResource;
import org.apache.kafka.common.protocol.Errors;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

/** The old source follows a promoted topic, and may take over again. */
class FailBackTest {
  private static final String T = "t";

  private LinkedClusters both;
  private ClusterDriver source;
  private ClusterDriver mirror;

  @BeforeEach
  void start() throws IOException {
    both = new LinkedClusters();
    source = both.source;
    mirror = both.mirror;
    source.create(T, ALL, "unclean.leader.election.enable", "true", "min.insync.replicas", "1");
  }

  /** Only the source has "lost", and only the promoted mirror has "b". */
  private void promoteByForce() {
    both.createMirror(T, "unclean.leader.election.enable", "true", "min.insync.replicas", "1");
    write(source, T, "a");
    both.awaitEqual(T);
    both.cut();
    source.runForMs(1_000);
    write(source, T, "lost");
    setState(mirror, T, "writable");
    write(mirror, T, "b");
  }

  private void failBack() {
    setState(mirror, T, "fenced");
    both.awaitEqual(T);
    setState(source, T, "writable");
  }

  @Test
  void aMirrorThatIsPromotedBeforeItHasReachedItsSourceCanBeFollowed() throws IOException {
    promoteByForce();
    both.reverse(T);
    setState(source, T, "writable");
    write(source, T, "c");
    source.heal();
    both.reverseBack(T);
    mirror.runForMs(50_000);

    assertThat(records(mirror, 1, T)).as("%s", both.status(T)).isEqualTo(records(source, 1, T));
  }

  @Test
  void replicasThatAreDownThroughTwoPromotionsCatchUpAndKeepTheirTails() throws IOException {
    promoteByForce();
    source.broker(3).kill();
    mirror.broker(3).kill();
    source.heal();
    both.reverse(T);
    write(mirror, T, "c");
    failBack();
    write(source, T, "d");
    both.reverseBack(T);
    both.awaitEqual(T);

    source.broker(3).start();
    mirror.broker(3).start();
    both.awaitEqual(T);

    assertThat(lostTails(source, 3, T)).hasSize(1);
    assertThat(lostTails(mirror, 3, T)).isEmpty();
  }

  @Test
  void aReplicaThatHasMissedTheReversalWinsAnUncleanElectionAndTruncates() throws IOException {
    promoteByForce();
    source.broker(3).kill();
    source.heal();
    both.reverse(T);
    both.awaitEqual(T);
    source.broker(1).kill();
    source.broker(2).kill();
    source.broker(3).start();
    source.await(() -> source.state(T).leader == 3);
    source.broker(1).start();
    source.broker(2).start();

    both.awaitEqual(T);
    assertThat(lostTails(source, 3, T)).hasSize(1);
  }

  @Test
  void anOldSourceThatStartsAboveThePromotionCopiesAllNewRecords() throws IOException {
    promoteByForce();
    write(source, T, "x", "y");
    write(source, T, "z");
    deleteRecords(source, T, 4);
    source.broker(3).kill();
    write(mirror, T, "c", "d", "e", "f");
    source.heal();
    both.reverse(T);
    source.await(() -> source.highWatermark(2, T) == 6);
    source.broker(3).start();
    source.runForMs(30_000);

    for (int id : ALL) {
      assertThat(records(source, id, T)).endsWith("1:b", "2:c", "3:d", "4:e", "5:f");
      assertThat(lostTails(source, id, T)).hasSize(1);
    }
  }

  @Test
  void anOldSourceThatHasDeletedItsTailCopiesAllNewRecordsOnEveryReplica() throws IOException {
    promoteByForce();
    write(source, T, "x", "y");
    source.broker(3).kill();
    write(source, T, "z");
    deleteRecords(source, T, 5);
    source.broker(3).start();
    source.await(() -> source.isUnfenced(3) && source.isr(T).size() == 3);
    source.await(() -> source.endOffset(3, T) == 5);
    source.runForMs(6_000);
    source.broker(3).kill();
    write(mirror, T, "c", "d");
    write(mirror, T, "e", "f");
    source.heal();
    both.reverse(T);
    source.await(() -> source.highWatermark(2, T) == 6);
    source.broker(3).start();
    source.runForMs(30_000);

    for (int id : ALL) {
      assertThat(records(source, id, T))
          .as("broker %d with ISR %s", id, source.isr(T))
          .endsWith("1:b", "2:c", "3:d", "4:e", "5:f");
    }
  }

  @Test
  void anEmptyLeaderOfTheOldSourceCopiesAllNewRecords() throws IOException {
    promoteByForce();
    source.broker(3).kill();
    write(source, T, "x", "y", "z");
    deleteRecords(source, T, 5);
    source.broker(3).start();
    source.await(() -> source.isUnfenced(3) && source.isr(T).size() == 3);
    source.await(() -> source.endOffset(3, T) == 5);
    source.reassign(T, List.of(3, 1, 2));
    source.runForMs(1_000);
    source.elect(T);
    source.await(() -> source.leads(3, T));
    write(mirror, T, "c", "d");
    write(mirror, T, "e", "f");
    source.heal();
    both.reverse(T);
    source.runForMs(30_000);

    MirrorStatus status = source.broker(3).insight().mirror(T, 0);
    assertThat(records(source, 3, T)).as("%s", status).endsWith("1:b", "2:c", "3:d", "4:e", "5:f");
  }

  @Test
  void aMoveToAnotherLogDirectoryDuringTheTruncationTakesTheTailAlong() throws IOException {
    source.addLogDirectory(1, new SeededRandomness(1));
    source.await(() -> source.isUnfenced(1) && source.isr(T).size() == 3);
    source.elect(T);
    source.await(() -> source.leads(1, T));
    promoteByForce();
    both.reverse(T);
    source.heal();
    source.await(() -> source.role(1, T) instanceof PartitionFollower);
    source.move(1, T, "/other");
    source.await(() -> !source.hasDirectory(1, T) && source.role(1, T) != null);
    source.runForMs(10_000);

    assertThat(source.highWatermark(1, T)).isEqualTo(2);
    assertThat(lostTails(source, 1, T)).hasSize(1);
  }

  @Test
  void topicsWithQuorumCommitCanBeFollowedInBothDirections() throws IOException {
    source.configure(ConfigResource.Type.TOPIC, T, "unclean.leader.election.enable", "false");
    source.configure(ConfigResource.Type.TOPIC, T, "min.insync.replicas", "2");
    setSlack(source, "1");
    both.createMirror(T, "min.insync.replicas", "2");
    write(source, T, "a");
    setState(source, T, "fenced");
    both.awaitEqual(T);
    setState(mirror, T, "writable");
    setSlack(mirror, "1");
    assertThat(write(mirror, T, "b")).isEqualTo(Errors.NONE);
    setSlack(source, "0");
    source.runForMs(10_000);

    both.reverse(T);

    both.awaitEqual(T);
  }

  private static void setSlack(ClusterDriver cluster, String slack) {
    assertThat(cluster.configure(ConfigResource.Type.TOPIC, T, CommitConfig.SLACK, slack))
        .isEqualTo(Errors.NONE);
  }
}
