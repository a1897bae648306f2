package dev.tidemark.maintenance;

import static dev.tidemark.race.Interleavings.explore;
import static dev.tidemark.race.Interleavings.inParallel;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.tidemark.race.Interleavings;
import dev.tidemark.race.MailboxShard;
import java.util.concurrent.atomic.AtomicInteger;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

@Tag("slow")
@Tag("random")
class CleanerPermitLincheckTest {
  @Test
  void aReleaseBetweenTwoRequestsGivesThePermitToExactlyOne() {
    explore(() -> {
      CleanerPermit permit = new CleanerPermit();
      MailboxShard shard = new MailboxShard();
      AtomicInteger holders = new AtomicInteger();
      Interleavings.Action acquire =
          () -> holders.addAndGet(permit.acquire(shard, holders::incrementAndGet) ? 1 : 0);
      assertTrue(permit.acquire(shard, () -> {}));
      inParallel(permit::release, acquire, acquire);
      shard.runEvents();
      assertEquals(1, holders.get());
    });
  }
}
