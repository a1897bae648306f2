package dev.tidemark.server.net;

import static dev.tidemark.race.Interleavings.explore;
import static dev.tidemark.race.Interleavings.inParallel;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.tidemark.race.MailboxShard;
import dev.tidemark.server.fs.ResidentRanges;
import dev.tidemark.virtual.VirtualClock;
import java.net.InetAddress;
import java.util.Map;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** Limits and counters that all shards of a node share. */
@Tag("slow")
@Tag("random")
class NodeLimitsLincheckTest {
  @Test
  void onlyOneOfTwoShardsGetsTheLastConnection() {
    InetAddress client = InetAddress.getLoopbackAddress();
    // Created outside the test, because it reads the descriptor limit from a file. Each run
    // releases its connections.
    ConnectionLimits limits = new ConnectionLimits(9, 1, Map.of());
    explore(() -> {
      String[] exceeded = new String[2];
      inParallel(
          () -> exceeded[0] = limits.add(client, false),
          () -> exceeded[1] = limits.add(client, false));
      inParallel(() -> limits.remove(client), () -> limits.remove(client));
      assertTrue(exceeded[0] == null ^ exceeded[1] == null);
      assertEquals(0, limits.total());
    });
  }

  @Test
  void aShardThatRequestsTheOversizePermitDuringItsReleaseGetsIt() {
    explore(() -> {
      OversizePermit permit = new OversizePermit();
      FrameMemory first = memoryOf(permit);
      FrameMemory second = memoryOf(permit);
      assertTrue(permit.tryAcquire(first));
      inParallel(() -> permit.release(first), () -> permit.tryAcquire(second));
      assertFalse(permit.tryAcquire(first));
    });
  }

  private static FrameMemory memoryOf(OversizePermit permit) {
    MailboxShard shard = new MailboxShard();
    return new FrameMemory(1, shard, null, new HeldFrames(shard.clock(), shard.timers()), permit);
  }

  @Test
  void rangesThatTwoThreadsLoadAreBothResident() {
    explore(() -> {
      ResidentRanges ranges = new ResidentRanges();
      inParallel(() -> ranges.onLoaded(0, 10, 0), () -> ranges.onLoaded(20, 30, 0));
      assertTrue(ranges.contains(0, 10, 0) && ranges.contains(20, 30, 0));
    });
  }

  @Test
  @Tag("nightly")
  void theHealthCheckNamesThePeersThatAnyShardCannotReach() {
    explore(() -> {
      UnreachablePeers peers = new UnreachablePeers(new VirtualClock(0));
      inParallel(
          () -> peers.onFailed("a", 1, UnreachablePeers.REFUSED),
          () -> peers.onFailed("b", 1, UnreachablePeers.REFUSED));
      String reason = peers.explain("");
      assertTrue(reason.contains("a:1") && reason.contains("b:1"));
    });
  }
}
