package dev.tidemark.group;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatCode;

import com.sun.management.ThreadMXBean;
import java.lang.management.ManagementFactory;
import java.util.List;
import java.util.stream.IntStream;
import org.apache.kafka.common.protocol.Errors;
import org.junit.jupiter.api.Test;

class OffsetsLoadingTest {
  private static final int TOPICS = 2_000;

  /** What the shard allocates stands for its work. */
  private static long bytesOnShard(CoordinatorFixture node) {
    ThreadMXBean threads = (ThreadMXBean) ManagementFactory.getThreadMXBean();
    long bytes = 0;
    for (int detour = 0; detour < 10; detour++) {
      node.shard.hold(CoordinatorFixture.QUEUE);
      long before = threads.getCurrentThreadAllocatedBytes();
      node.shard.runAll();
      bytes += threads.getCurrentThreadAllocatedBytes() - before;
      node.shard.release();
      boolean _ = node.shard.runNext();
    }
    return bytes;
  }

  @Test
  void aLargeGroupIsNotReplayedOnTheShard() {
    CoordinatorFixture node = new CoordinatorFixture(TOPICS);
    var _ = node.join("g", IntStream.range(0, TOPICS).mapToObj(i -> "t" + i).toList());
    node.shard.runAll();
    long bytes = 0;
    for (int load = 0; load < 2; load++) { // the first also loads classes
      node.elect(2);
      node.shard.runAll();
      node.elect(1);
      bytes = bytesOnShard(node);
    }

    assertThat(bytes).isLessThan(500_000);
    var fetch = node.fetch();
    node.shard.runAll();
    assertThat(fetch).isCompleted();
  }

  @Test
  void groupsThatJoinJustBeforeAResignationTakeNoHeapAfterIt() {
    CoordinatorFixture node = new CoordinatorFixture(1);
    for (int i = 0; i < 10; i++) {
      var _ = node.join("g" + i, List.of("t0"));
    }
    node.elect(2);
    node.shard.runAll();

    assertThatCode(() -> node.groups.checkCapacityFor("new", "client")).doesNotThrowAnyException();
  }

  @Test
  void aPartitionThatFailsToBecomeActiveIsLoadedAgain() {
    CoordinatorFixture node = new CoordinatorFixture(1);
    assertThat(node.commit(1)).isEqualTo(Errors.NONE);
    node.elect(2);
    node.shard.runAll();
    node.partition.rejectsNextListener = true;

    node.elect(1);
    node.shard.advance(60_000);

    assertThat(node.partition.rejectsNextListener).isFalse();
    assertThat(node.commit(2)).isEqualTo(Errors.NONE);
  }
}
