package dev.tidemark.replica.fetch;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.Random;
import org.junit.jupiter.api.Test;

class ReplicationQuotaTest {
  private final ReplicationQuota quota = new ReplicationQuota(QuotaWindow.defaults());

  @Test
  void an_unlimited_quota_is_never_exceeded() {
    quota.record(0, 1L << 50);
    assertThat(quota.isExceeded(0)).isFalse();
    assertThat(quota.throttleTimeMs(0)).isZero();
  }

  @Test
  void one_spans_bytes_may_be_sent_at_once_and_one_more_exceeds_the_quota() {
    quota.bytesPerSecond(1_000);
    quota.record(0, 1_000);
    assertThat(quota.isExceeded(0)).isFalse();
    quota.record(0, 1);
    assertThat(quota.isExceeded(0)).isTrue();
  }

  @Test
  void the_quota_is_free_after_the_time_that_the_bytes_take_at_its_rate() {
    quota.bytesPerSecond(1_000);
    quota.record(0, 3_000);
    assertThat(quota.throttleTimeMs(0)).isEqualTo(3_000);
    assertThat(quota.isExceeded(2_999)).isTrue();
    assertThat(quota.isExceeded(3_000)).isFalse();
    quota.record(3_000, 500);
    assertThat(quota.throttleTimeMs(3_000)).isEqualTo(500);
  }

  @Test
  void bytes_older_than_the_window_do_not_count() {
    quota.bytesPerSecond(1_000);
    quota.record(0, 20_000);
    quota.record(5_000, 8_000);
    assertThat(quota.throttleTimeMs(5_000)).isEqualTo(8_000);
    assertThat(quota.isExceeded(12_999)).isTrue();
    assertThat(quota.isExceeded(13_000)).isFalse();
  }

  @Test
  void a_rate_of_zero_allows_one_send_per_window() {
    quota.bytesPerSecond(0);
    assertThat(quota.isExceeded(0)).isFalse();
    quota.record(0, 1);
    assertThat(quota.throttleTimeMs(0)).isEqualTo(11_000);
    assertThat(quota.isExceeded(11_000)).isFalse();
  }

  @Test
  void a_new_rate_applies_at_once_to_the_bytes_already_counted() {
    quota.bytesPerSecond(1_000);
    quota.record(0, 5_000);
    assertThat(quota.isExceeded(0)).isTrue();
    quota.bytesPerSecond(5_000);
    assertThat(quota.isExceeded(0)).isFalse();
    quota.bytesPerSecond(500);
    assertThat(quota.throttleTimeMs(0)).isEqualTo(10_000);
  }

  @Test
  void the_throttle_time_ends_when_the_quota_is_free() {
    Random random = new Random(7);
    for (int round = 0; round < 200; round++) {
      ReplicationQuota some =
          new ReplicationQuota(new QuotaWindow(1 + random.nextInt(5), 1 + random.nextInt(20)));
      some.bytesPerSecond(random.nextInt(2_000));
      long nowMs = random.nextInt(100);
      for (int i = 0; i < 8; i++) {
        nowMs += random.nextInt(15);
        some.record(nowMs, random.nextInt(60));
      }
      long freeMs = nowMs + some.throttleTimeMs(nowMs);
      for (long ms = nowMs; ms < freeMs; ms++) {
        assertThat(some.isExceeded(ms)).as("round %d", round).isTrue();
      }
      assertThat(some.isExceeded(freeMs)).as("round %d", round).isFalse();
    }
  }
}
