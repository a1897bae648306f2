package dev.tidemark.quota;

import static org.assertj.core.api.Assertions.assertThat;

import dev.tidemark.virtual.VirtualClock;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import org.apache.kafka.common.quota.ClientQuotaEntity;
import org.apache.kafka.image.ClientQuotaImage;
import org.apache.kafka.image.ClientQuotasImage;
import org.junit.jupiter.api.Test;

class ClientQuotasTest {
  private final Map<ClientQuotaEntity, ClientQuotaImage> set = new HashMap<>();
  private final VirtualClock clock = new VirtualClock(0);
  private final ClientQuotas quotas =
      new ClientQuotas(() -> new ClientQuotasImage(set), clock, 1, 11);

  /** "user/client id", where * is the default and an empty part is absent. */
  private static ClientQuotaEntity entity(String path) {
    String[] names = path.split("/", -1);
    Map<String, String> parts = new HashMap<>();
    for (int i = 0; i < 2; i++) {
      if (!names[i].isEmpty()) {
        parts.put(i == 0 ? "user" : "client-id", names[i].equals("*") ? null : names[i]);
      }
    }
    return new ClientQuotaEntity(parts);
  }

  private void set(String path, QuotaType type, double value) {
    set.put(entity(path), new ClientQuotaImage(Map.of(type.key(), value)));
  }

  @Test
  void theMostSpecificEntityAppliesAndDeterminesWhoSharesTheQuota() {
    List<String> order = List.of("u/c", "u/*", "u/", "*/c", "*/*", "*/", "/c", "/*");
    order.forEach(path -> set(path, QuotaType.PRODUCE, order.indexOf(path) + 1));

    for (String path : order) {
      var group =
          new Quota.Group(
              QuotaType.PRODUCE,
              path.startsWith("/") ? null : "u",
              path.endsWith("/") ? null : "c");
      assertThat(quotas.find(QuotaType.PRODUCE, "u", "c"))
          .as(path)
          .isEqualTo(new Quota(group, order.indexOf(path) + 1));
      set(path, QuotaType.FETCH, 1); // a quota of another type hides nothing
    }
    assertThat(quotas.find(QuotaType.PRODUCE, "u", "c")).isNull();
  }

  @Test
  void anIdleClientSavesUpAtMostOneWindow() {
    set("u/", QuotaType.PRODUCE, 1000);
    Quota quota = quotas.find(QuotaType.PRODUCE, "u", "c");
    assertThat(quotas.charge(quota, 1000)).isZero();
    clock.advanceMs(3_600_000);

    assertThat(quotas.charge(quota, 3500)).isEqualTo(2500);
  }

  @Test
  void oneLongPauseCostsARequestQuotaABoundedTime() {
    set("u/", QuotaType.REQUEST, 1);
    Quota quota = quotas.find(QuotaType.REQUEST, "u", "c");

    assertThat(quotas.charge(quota, 60_000_000_000L)).isEqualTo(1000);
    clock.advanceMs(11_000);
    assertThat(quotas.charge(quota, 0)).isZero();
  }

  @Test
  void endlessClientIdsDisplaceOnlyIdleBuckets() {
    set("/*", QuotaType.PRODUCE, 1000);
    Quota busy = quotas.find(QuotaType.PRODUCE, "u", "busy");
    Quota idle = quotas.find(QuotaType.PRODUCE, "u", "idle");
    quotas.charge(busy, 2000);
    quotas.charge(idle, 2000);

    for (int i = 0; i < ClientQuotas.MAX_BUCKETS; i++) {
      quotas.charge(quotas.find(QuotaType.PRODUCE, "u", "id" + i), 1);
      assertThat(quotas.charge(busy, 0)).isEqualTo(1000);
    }
    assertThat(quotas.charge(idle, 0)).isZero();
  }
}
