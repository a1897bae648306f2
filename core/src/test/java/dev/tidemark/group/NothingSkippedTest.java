package dev.tidemark.group;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.tidemark.metadata.GroupConfigs;
import dev.tidemark.virtual.VirtualClock;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.stream.IntStream;
import org.apache.kafka.common.errors.CoordinatorNotAvailableException;
import org.apache.kafka.common.protocol.Errors;
import org.junit.jupiter.api.Test;

/** A group has an offset wherever it would otherwise skip records. */
class NothingSkippedTest {
  private static final long HEAP_BYTES = 100_000;

  private CoordinatorFixture node = new CoordinatorFixture(1, Map.of(), HEAP_BYTES);

  private List<Long> storedOffsets() {
    var all = node.fetch();
    node.shard.runAll();
    return all.join().topics().stream()
        .flatMap(topic -> topic.partitions().stream())
        .map(one -> one.committedOffset())
        .toList();
  }

  private void elect(int leader) {
    node.elect(leader);
    node.shard.runAll();
  }

  private void passDays(int days) {
    ((VirtualClock) node.shard.clock()).jumpWallMs(Duration.ofDays(days).toMillis());
    node.shard.advance(Duration.ofMinutes(11).toMillis());
    node.shard.runAll();
  }

  @Test
  void anAddedPartitionGetsOffsetZero() {
    assertThat(node.commit(7)).isEqualTo(Errors.NONE);

    node.addPartition(1);
    node.addPartition(2);

    assertThat(node.offsets("g", 3)).containsExactly(7L, 0L, 0L);
    assertThat(storedOffsets()).containsExactlyInAnyOrder(7L, 0L, 0L);
  }

  @Test
  void theNextCoordinatorFindsAPartitionThatWasAddedMeanwhile() {
    node.commit(7);
    elect(2);
    node.addPartition(1);

    elect(1);

    assertThat(storedOffsets()).containsExactlyInAnyOrder(7L, 0L);
  }

  @Test
  void aClientMayKnowThePartitionBeforeItsCoordinator() {
    node.commit(7);

    assertThat(node.offsets("g", 2)).containsExactly(7L, 0L);
  }

  @Test
  void aSubscribedGroupNeedsNoOffsetYet() {
    var joined = node.join("g", List.of("t0"));
    node.shard.runAll();
    assertThat(joined.join().errorCode()).isZero();

    node.addPartition(1);
    node.shard.runAll();

    assertThat(node.offsets("g", 2)).containsExactly(-1L, 0L);
    assertThat(storedOffsets()).containsExactly(0L);
  }

  @Test
  void theNextCoordinatorAlsoStartsASubscribedGroupWithoutOffsets() {
    var _ = node.join("g", List.of("t0"));
    node.shard.runAll();
    elect(2);
    node.addPartition(1);

    elect(1);

    assertThat(node.offsets("g", 2)).containsExactly(-1L, 0L);
  }

  @Test
  void aGroupThatBeginsLaterChoosesItsOwnStart() {
    node.addPartition(1);
    node.commit(7);
    elect(2);
    elect(1);

    assertThat(node.offsets("g", 2)).containsExactly(7L, -1L);
    assertThat(node.offsets("other", 2)).containsExactly(-1L, -1L);
  }

  @Test
  void aConfigLeavesAddedPartitionsToTheClient() {
    node =
        new CoordinatorFixture(1, Map.of(GroupConfigs.READ_ADDED_PARTITIONS, "false"), HEAP_BYTES);
    node.commit(7);

    node.addPartition(1);

    assertThat(node.offsets("g", 2)).containsExactly(7L, -1L);
  }

  @Test
  void offsetsOutlastAPauseOfYears() {
    node.commit(7);

    passDays(5_000);

    assertThat(storedOffsets()).containsExactly(7L);
  }

  @Test
  void aRetentionThatIsSetApplies() {
    node =
        new CoordinatorFixture(
            1, Map.of(GroupConfigs.OFFSETS_RETENTION_MINUTES, "10080"), HEAP_BYTES);
    node.commit(7);

    passDays(8);

    assertThat(storedOffsets()).isEmpty();
  }

  private void useNewGroup(String group) {
    node.groups.checkCapacityFor(group, "app");
    assertThat(node.commit(group, 1)).isEqualTo(Errors.NONE);
  }

  @Test
  void theOldestAbandonedGroupsMakeRoomForNewOnes() {
    for (int day = 0; day < 200; day++) {
      useNewGroup("day " + day);
      node.commit(day);
      passDays(1);
    }

    assertThat(node.offsets("g", 1)).containsExactly(199L);
    assertThat(node.offsets("day 0", 1)).containsExactly(-1L);
    assertThat(IntStream.range(180, 200))
        .allMatch(day -> node.offsets("day " + day, 1).equals(List.of(1L)));
  }

  @Test
  void aGroupThatStillRunsKeepsTheOffsetOfAQuietPartition() {
    node.addPartition(1);
    node.commit("g", 1, 5);
    passDays(8);
    node.commit(7);

    assertThatThrownBy(() -> IntStream.range(0, 100).forEach(i -> useNewGroup("leaked " + i)))
        .isInstanceOf(CoordinatorNotAvailableException.class);

    assertThat(node.offsets("g", 2)).containsExactly(7L, 5L);
  }

  @Test
  void aClientThatLeaksGroupsCostsNoOtherItsOffsetsWithinAWeek() {
    node.commit(7);
    passDays(6);

    assertThatThrownBy(() -> IntStream.range(0, 100).forEach(i -> useNewGroup("leaked " + i)))
        .isInstanceOf(CoordinatorNotAvailableException.class);

    assertThat(storedOffsets()).containsExactly(7L);
  }
}
