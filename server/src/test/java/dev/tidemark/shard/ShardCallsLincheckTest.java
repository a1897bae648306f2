package dev.tidemark.shard;

import static dev.tidemark.race.Interleavings.explore;
import static dev.tidemark.race.Interleavings.inParallel;
import static org.junit.jupiter.api.Assertions.assertEquals;

import dev.tidemark.race.MailboxShard;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

@Tag("nightly")
@Tag("random")
class ShardCallsLincheckTest {
  @Test
  void aGatherEndsOnceWithEveryShardsResult() {
    explore(() -> {
      MailboxShard[] shards = {new MailboxShard(), new MailboxShard(), new MailboxShard()};
      List<List<Integer>> results = new ArrayList<>();
      new ShardCalls<>(List.of(shards), 0, index -> index)
          .<Integer>gather((index, done) -> done.accept(index), results::add, ShardCalls::rethrow);
      inParallel(shards[0]::runEvents, shards[1]::runEvents, shards[2]::runEvents);
      shards[0].runEvents();
      assertEquals(List.of(List.of(0, 1, 2)), results);
    });
  }
}
