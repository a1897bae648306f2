package dev.tidemark.quota;

import static dev.tidemark.race.Interleavings.explore;
import static dev.tidemark.race.Interleavings.inParallel;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.tidemark.virtual.VirtualClock;
import org.apache.kafka.image.ClientQuotasImage;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

@Tag("nightly")
@Tag("random")
class ClientQuotasLincheckTest {
  private static final Quota QUOTA =
      new Quota(new Quota.Group(QuotaType.PRODUCE, "ada", null), 1_000);

  @Test
  void shardsChargeOneBucketAndOnlyOneTakesATurn() {
    explore(() -> {
      ClientQuotas first =
          new ClientQuotas(() -> ClientQuotasImage.EMPTY, new VirtualClock(0), 1, 11);
      ClientQuotas second = first.forShard(() -> ClientQuotasImage.EMPTY);
      inParallel(() -> first.charge(QUOTA, 2_000), () -> second.charge(QUOTA, 3_000));
      assertEquals(4_000, first.charge(QUOTA, 0));

      first.offerTurn(QUOTA);
      boolean[] took = new boolean[2];
      inParallel(() -> took[0] = first.takeTurn(QUOTA), () -> took[1] = second.takeTurn(QUOTA));
      assertTrue(took[0] ^ took[1]);
    });
  }
}
