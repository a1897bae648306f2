package dev.tidemark.cli.move;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.tidemark.cli.cluster.ClusterState;
import dev.tidemark.cli.common.CommandException;
import dev.tidemark.plan.ClusterModel;
import dev.tidemark.plan.Goal;
import java.util.List;
import java.util.Map;
import java.util.Set;
import org.apache.kafka.common.TopicPartition;
import org.junit.jupiter.api.Test;
import picocli.CommandLine;

class MoveOptionsTest {
  private static final long GB = 1_000_000_000;
  private static final Goal DRAIN = Goal.drain(Set.of(1));

  /** Broker 1 has two partitions, broker 2 has none, and their disks are 92% full. */
  private static LiveCluster nearlyFull(long partitionBytes) {
    var sizes =
        Map.of(
            new TopicPartition("t", 0), partitionBytes, new TopicPartition("t", 1), partitionBytes);
    var model =
        new ClusterModel(
            List.of(broker(1, sizes), broker(2, Map.of())),
            sizes.keySet().stream()
                .map(id ->
                    new ClusterModel.Partition(id, List.of(1), List.of(), List.of(), List.of(1), 1))
                .toList());
    return new LiveCluster(new ClusterState(List.of(), Map.of()), model, Map.of());
  }

  private static ClusterModel.Broker broker(int id, Map<TopicPartition, Long> sizes) {
    return new ClusterModel.Broker(
        id,
        "",
        ClusterModel.State.ACTIVE,
        List.of(new ClusterModel.LogDir(500 * GB, 40 * GB, sizes)));
  }

  @Test
  void theDefaultDiskLimitDoesNotStopASmallCopy() throws CommandException {
    for (Goal goal : List.of(DRAIN, Goal.spread("t", Set.of(1, 2), Map.of()))) {
      assertThat(new MoveOptions().plan(nearlyFull(1_000), goal).moves()).isNotEmpty();
    }
    assertThatThrownBy(() -> new MoveOptions().plan(nearlyFull(GB), DRAIN))
        .hasMessageContaining("disk space");
    MoveOptions strict = CommandLine.populateCommand(new MoveOptions(), "--max-disk-percent=90");
    assertThatThrownBy(() -> strict.plan(nearlyFull(1_000), DRAIN))
        .hasMessageContaining("disk space");
  }
}
