package dev.tidemark.maintenance;

import static org.assertj.core.api.Assertions.assertThat;

import dev.tidemark.virtual.FakeShard;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Test;

class CleanerPermitTest {
  private final CleanerPermit permit = new CleanerPermit();
  private final FakeShard shard = new FakeShard();
  private final List<String> granted = new ArrayList<>();

  private boolean acquire(String name) {
    return permit.acquire(shard, () -> granted.add(name));
  }

  private void release() {
    permit.release();
    shard.runAll();
  }

  @Test
  void shardsBeyondTheLimitWaitInOrder() {
    permit.setMaxHolders(2);

    assertThat(List.of(acquire("a"), acquire("b"), acquire("c"), acquire("d")))
        .containsExactly(true, true, false, false);
    release();
    assertThat(granted).containsExactly("c");
    assertThat(permit.holders()).isEqualTo(2);
  }

  @Test
  void aHigherLimitWaitsForThePassThatHasAllTheMemory() {
    assertThat(acquire("a")).isTrue();
    permit.setMaxHolders(2);

    assertThat(acquire("b")).isFalse();
    assertThat(permit.maxHolders()).isEqualTo(1);
    release();
    assertThat(granted).containsExactly("b");
    assertThat(acquire("a")).isTrue();
    assertThat(permit.maxHolders()).isEqualTo(2);
  }

  @Test
  void aLowerLimitWaitsForAllPasses() {
    permit.setMaxHolders(2);
    assertThat(acquire("a") && acquire("b")).isTrue();
    permit.setMaxHolders(1);
    assertThat(acquire("c")).isFalse();

    release();
    assertThat(granted).isEmpty();
    release();
    assertThat(granted).containsExactly("c");
    assertThat(acquire("a")).isFalse();
  }
}
