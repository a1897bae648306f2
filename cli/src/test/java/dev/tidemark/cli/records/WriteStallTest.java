package dev.tidemark.cli.records;

import static org.assertj.core.api.Assertions.assertThat;

import dev.tidemark.monitor.ReplicaStatus;
import dev.tidemark.replica.stats.FollowerStatus;
import dev.tidemark.replica.stats.LeaderStatus;
import dev.tidemark.replica.stats.Throughput;
import java.util.List;
import org.junit.jupiter.api.Test;

class WriteStallTest {
  private static FollowerStatus follower(int id, boolean inSync, long endOffset) {
    return new FollowerStatus(id, inSync, endOffset, 9 - endOffset, 0, 0, Throughput.ZERO, 0);
  }

  private static ReplicaStatus stalledFor(long ms) {
    var followers = List.of(follower(2, true, 9), follower(3, true, 5), follower(4, false, 0));
    var leader = new LeaderStatus(List.of(1, 2, 3), 4, false, Throughput.ZERO, 0, ms, followers);
    return new ReplicaStatus(
        "orders", 0, 1, 0, 0, 5, 5, 9, 900, 0, false, leader, null, null, null);
  }

  @Test
  void aStalledWriteNamesTheIsrMemberThatIsBehind() {
    assertThat(WriteStall.awaitedFollowers(stalledFor(600))).contains("orders-0", "to broker 3,");
    assertThat(WriteStall.awaitedFollowers(stalledFor(20))).isNull();
  }
}
