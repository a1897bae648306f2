package dev.tidemark.tier;

import static org.assertj.core.api.Assertions.assertThat;

import dev.tidemark.virtual.Scheduler;
import dev.tidemark.virtual.SimNode;
import dev.tidemark.virtual.SimShard;
import dev.tidemark.virtual.Trace;
import dev.tidemark.virtual.VirtualNetwork;
import java.util.HashSet;
import java.util.Set;
import org.junit.jupiter.api.Test;

class IndexCacheTest {
  @Test
  void readersThatNeverPauseTakeTurnsInAFullCache() {
    Scheduler scheduler = new Scheduler(new Trace(null));
    SimShard shard = new SimNode("n", new VirtualNetwork(scheduler, 1), 1, 0, 0).newShard("data");
    IndexCache<Integer, Integer> cache = new IndexCache<>(shard, 1, value -> 400_000);
    Set<Integer> served = new HashSet<>();

    for (int fetch = 0; fetch < 120; fetch++) {
      shard.execute(() -> {
        for (int key = 0; key < 6; key++) {
          int value = key;
          try {
            served.add(cache.entry(key, entry -> false, reply -> reply.succeed(value)).get());
          } catch (HistoryException e) {
            assertThat(e).hasMessageContaining("Too much history");
          }
        }
      });
      scheduler.runForMs(500);
      if (fetch == 0) {
        assertThat(served).hasSize(3);
      }
    }

    assertThat(served).hasSize(6);
  }
}
