package dev.tidemark.group;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import org.apache.kafka.common.message.OffsetFetchResponseData.OffsetFetchResponseGroup;
import org.apache.kafka.common.protocol.Errors;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

/** The broker is elected twice while the partition's events wait for one in the background. */
class OvertakenElectionTest {
  private static final long LAST_COMMIT = 30;

  private final CoordinatorFixture node = new CoordinatorFixture(1);

  @BeforeEach
  void electTwice() {
    for (long offset = 1; offset <= LAST_COMMIT; offset++) {
      assertThat(node.commit(offset)).isEqualTo(Errors.NONE);
    }
    node.shard.hold(CoordinatorFixture.QUEUE);
    var _ = node.join("other", List.of("t0"));
    for (int leader : List.of(2, 1, 2, 1)) {
      node.elect(leader);
      node.shard.runAll();
    }
    node.shard.release();
  }

  @Test
  void noFetchSeesAPartlyLoadedGroup() {
    List<CompletableFuture<OffsetFetchResponseGroup>> fetches = new ArrayList<>();
    for (int i = 0; i < 1_000; i++) {
      fetches.add(node.fetch());
      boolean _ = node.shard.runNext();
    }
    node.shard.runAll();

    assertThat(fetches)
        .filteredOn(fetch -> !fetch.isCompletedExceptionally())
        .map(fetch -> fetch.getNow(null))
        .filteredOn(group -> group.errorCode() == Errors.NONE.code())
        .map(group ->
            group.topics().isEmpty()
                ? -1
                : group.topics().get(0).partitions().get(0).committedOffset())
        .containsOnly(LAST_COMMIT);
  }

  @Test
  void laterCommitsAreAcknowledged() {
    node.shard.runAll();

    assertThat(node.commit(LAST_COMMIT + 1)).isEqualTo(Errors.NONE);
  }
}
