package dev.tidemark.sim;

import static dev.tidemark.sim.LinkedClusters.ALL;
import static dev.tidemark.sim.LinkedClusters.awaitLeader;
import static dev.tidemark.sim.LinkedClusters.electSecondBrokerUncleanly;
import static dev.tidemark.sim.LinkedClusters.leaveFirstBrokerAlone;
import static dev.tidemark.sim.LinkedClusters.write;
import static org.assertj.core.api.Assertions.assertThat;

import dev.tidemark.link.MirrorPosition;
import dev.tidemark.link.OffsetSync;
import dev.tidemark.replica.PartitionLeader;
import java.io.IOException;
import java.util.Map;
import java.util.Set;
import org.apache.kafka.clients.consumer.OffsetAndMetadata;
import org.apache.kafka.common.TopicPartition;
import org.junit.jupiter.api.Test;

/** Decides about group offsets from the reports of a running mirror. */
class MirroredOffsetsTest {
  private static final String T = "t";
  private static final TopicPartition PARTITION = new TopicPartition(T, 0);

  @Test
  void anOffsetInATailThatTheSourceHasLostIsNotCommittedAheadOfTheMirror() throws IOException {
    var both = new LinkedClusters();
    ClusterDriver source = both.source;
    source.create(T, ALL, "unclean.leader.election.enable", "true", "min.insync.replicas", "1");
    both.createMirror(T);
    write(source, T, "a");
    both.awaitEqual(T);
    leaveFirstBrokerAlone(source, T);
    write(source, T, "b", "c", "d");
    OffsetSync sync = new OffsetSync();
    sync.onRead(
        Map.of(new OffsetSync.Key("g", PARTITION), new OffsetAndMetadata(4)), source.nowMs());
    both.cut();
    electSecondBrokerUncleanly(source, T);
    source.heal();
    source.runForMs(40_000);

    PartitionLeader leader = awaitLeader(both.mirror, T);
    var position =
        new MirrorPosition(
            both.status(T).lagMs(),
            leader.lastStableOffset(),
            leader.highWatermark(),
            leader.log().logEndOffset());
    assertThat(sync.awaited(Map.of(PARTITION, position), source.nowMs())).isNull();
    assertThat(sync.due(Set.of(PARTITION), Map.of()).values())
        .as("%s", position)
        .allMatch(due -> due.offset() <= position.highWatermark());
  }
}
