package dev.tidemark.sim;

import static org.assertj.core.api.Assertions.assertThat;

import dev.tidemark.env.Directory;
import java.io.IOException;
import java.util.List;
import java.util.Map;
import org.apache.kafka.common.message.AlterReplicaLogDirsRequestData;
import org.apache.kafka.common.message.AlterReplicaLogDirsRequestData.AlterReplicaLogDir;
import org.apache.kafka.common.message.AlterReplicaLogDirsRequestData.AlterReplicaLogDirTopic;
import org.apache.kafka.common.protocol.ApiKeys;
import org.apache.kafka.common.protocol.Errors;
import org.junit.jupiter.api.Test;

/** With one broker of three down, an election under quorum commit needs the leader's vote. */
class ReopenedQuorumLeaderTest {
  @Test
  void aLeaderThatMovesToAnotherLogDirectoryKeepsLeadingWhileABrokerIsDown() throws IOException {
    ClusterDriver cluster = new ClusterDriver(1, 3);
    ClusterNode leader = cluster.broker(1);
    leader.kill();
    leader.setLogDirs(List.of("data", "second"), List.of());
    leader.replaceDisk();
    leader.start();
    cluster.await(() -> cluster.isUnfenced(1));
    cluster.create("t", List.of(1, 2, 3), "tidemark.commit.slack", "1");
    assertThat(cluster.produceAll(1, "t", "a")).isEqualTo(Errors.NONE);
    cluster.broker(3).kill();
    cluster.await(() -> cluster.isr("t").size() == 2);
    int epoch = cluster.state("t").leaderEpoch;

    boolean wasInFirst = cluster.hasDirectory(1, "t");
    AlterReplicaLogDir target =
        new AlterReplicaLogDir().setPath(leader.logDirectories().get(wasInFirst ? 1 : 0).path());
    target.topics().mustAdd(new AlterReplicaLogDirTopic().setName("t").setPartitions(List.of(0)));
    AlterReplicaLogDirsRequestData request = new AlterReplicaLogDirsRequestData();
    request.dirs().mustAdd(target);
    cluster.awaitResult(
        cluster.send(1, ApiKeys.ALTER_REPLICA_LOG_DIRS, (short) 2, request, any -> any));
    cluster.await(() -> cluster.state("t").leaderEpoch > epoch);
    cluster.runForMs(1_000);

    assertThat(cluster.hasDirectory(1, "t")).isNotEqualTo(wasInFirst);
    assertThat(cluster.state("t").leader).isEqualTo(1);
    assertThat(cluster.produceAll(1, "t", "b")).isEqualTo(Errors.NONE);
  }

  @Test
  void aLeaderWhoseLogReopensShorterNeitherLeadsNorVotes() throws IOException {
    ClusterDriver cluster = new ClusterDriver(1, 3, Map.of("tidemark.fencing.fast", "on"));
    ClusterNode leader = cluster.broker(1);
    cluster.create("t", List.of(1, 2, 3), "tidemark.commit.slack", "1");
    cluster.cut(1, 2);
    assertThat(cluster.produceAll(1, "t", "a")).isEqualTo(Errors.NONE);
    cluster.broker(3).kill();
    cluster.await(() -> !cluster.isr("t").contains(3));
    leader.machine().denyAccess(path -> path.contains("/t-0"));
    assertThat(cluster.awaitResult(cluster.produce(1, "t", 1, 1_000, "b")))
        .isEqualTo(Errors.KAFKA_STORAGE_ERROR);
    cluster.runForMs(2_000);
    assertThat(cluster.state("t").leader).isEqualTo(1);

    leader.machine().denyAccess(path -> false);
    Directory partition = leader.metadataLogDir().directory("t-0");
    try (var segment = partition.open("00000000000000000000.log", Directory.OpenMode.READ_WRITE)) {
      segment.truncate(0);
    }
    cluster.heal();
    cluster.runForMs(30_000);
    assertThat(cluster.state("t").hasLeader()).isFalse();

    cluster.broker(3).start();
    cluster.await(() -> cluster.leads(3, "t"));
  }
}
