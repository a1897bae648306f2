package dev.tidemark.replica.fetch;

import static dev.tidemark.race.Interleavings.explore;
import static dev.tidemark.race.Interleavings.inParallel;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

@Tag("slow")
@Tag("random")
class ReplicationQuotaLincheckTest {
  @Test
  void aShardMayCheckTheQuotaWhileAnotherSetsTheRateToZero() {
    explore(() -> {
      ReplicationQuota quota = new ReplicationQuota(QuotaWindow.defaults());
      quota.bytesPerSecond(1_000);
      quota.record(0, 5_000);
      inParallel(() -> quota.bytesPerSecond(0), () -> assertTrue(quota.isExceeded(0)));
    });
  }

  @Test
  void theBytesOfAllShardsCount() {
    explore(() -> {
      ReplicationQuota quota = new ReplicationQuota(QuotaWindow.defaults());
      quota.bytesPerSecond(1_000);
      inParallel(() -> quota.record(0, 2_000), () -> quota.record(0, 3_000));
      assertEquals(5_000, quota.throttleTimeMs(0));
    });
  }
}
