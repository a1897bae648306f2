package dev.tidemark.server.diagnosis;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

class DiagnosisCacheTest {
  private static final Examination HEALTHY =
      new Examination(3, 1, List.of(), List.of(), null, null);

  private final List<CompletableFuture<Examination>> runs = new ArrayList<>();
  private long nowMs;
  private final DiagnosisCache cache =
      new DiagnosisCache(
          () -> {
            runs.add(new CompletableFuture<>());
            return runs.get(runs.size() - 1);
          },
          () -> nowMs);

  @BeforeEach
  void diagnoseOnce() {
    assertThat(cache.get()).isNotDone();
    runs.get(0).complete(HEALTHY);
  }

  @Test
  void pollsShareOneRenewalAndDoNotWaitForIt() {
    for (nowMs = 0; nowMs < 6_000; nowMs += 500) {
      assertThat(cache.get()).isCompletedWithValue(HEALTHY);
    }
    assertThat(runs).hasSize(2);
  }

  @Test
  void anOldResultIsNotServed() {
    nowMs = 60_000;
    assertThat(cache.get()).isNotDone();
  }

  @Test
  void aFailedRenewalWithdrawsTheResult() {
    nowMs = 2_000;
    assertThat(cache.get()).isDone();
    runs.get(1).completeExceptionally(new IOException("no response"));
    assertThat(cache.get()).isNotDone();
  }
}
