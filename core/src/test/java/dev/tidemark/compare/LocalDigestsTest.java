package dev.tidemark.compare;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import dev.tidemark.log.AppendOrigin;
import dev.tidemark.log.DigestQuery;
import dev.tidemark.log.LogConfig;
import dev.tidemark.log.LogId;
import dev.tidemark.log.LogOpenOptions;
import dev.tidemark.log.PartitionLog;
import dev.tidemark.log.RangeDigest.Status;
import dev.tidemark.replica.HeldBackground;
import dev.tidemark.replica.SingleReplica;
import dev.tidemark.virtual.Scheduler;
import dev.tidemark.virtual.SimNode;
import dev.tidemark.virtual.SimShard;
import dev.tidemark.virtual.Trace;
import dev.tidemark.virtual.VirtualClock;
import dev.tidemark.virtual.VirtualDisk;
import dev.tidemark.virtual.VirtualNetwork;
import dev.tidemark.virtual.VirtualTimers;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.IntStream;
import org.apache.kafka.common.Uuid;
import org.apache.kafka.common.compress.Compression;
import org.apache.kafka.common.record.internal.MemoryRecords;
import org.apache.kafka.common.record.internal.SimpleRecord;
import org.junit.jupiter.api.Test;

/** The shards of a broker take turns at digests with many keys. */
class LocalDigestsTest {
  private static final int MANY_KEYS = 2_000;

  private final Scheduler scheduler = new Scheduler(new Trace(null));
  private final SimNode node = new SimNode("broker", new VirtualNetwork(scheduler, 1), 1, 0, 0);
  private final LargeScans largeScans = new LargeScans(1);

  /** The digest of a replica on a shard of its own, after its first step. */
  private final class Digest {
    final HeldBackground disk = new HeldBackground();
    final List<Status> results = new ArrayList<>();
    final SimShard shard;
    final PartitionLog log;

    Digest(String topic, int keys) throws Exception {
      shard = node.newShard(topic);
      VirtualClock clock = new VirtualClock(1);
      LogId id = new LogId(topic, 0, new Uuid(1, 2));
      log =
          PartitionLog.open(
              id,
              new VirtualDisk(1).root().directory(id.dirName()),
              LogConfig.defaults(),
              LogOpenOptions.unknown(),
              clock);
      SimpleRecord[] records =
          IntStream.range(0, keys)
              .mapToObj(i -> new SimpleRecord(1, ("k" + i).getBytes(UTF_8), new byte[1]))
              .toArray(SimpleRecord[]::new);
      log.append(
          MemoryRecords.withRecords(Compression.NONE, records).buffer(), 0, AppendOrigin.CLIENT);
      var leader =
          SingleReplica.leader(
              log, 0, SingleReplica.context(1, disk, new VirtualTimers(clock), clock));
      new LocalDigests(shard, largeScans, (damaged, offset) -> results.add(Status.DAMAGED))
          .digest(
              leader,
              new DigestQuery(DigestQuery.Kind.LIVE_RECORDS, 0, keys, keys, 1, 0, 0),
              digest -> results.add(digest.status()));
      step();
    }

    void step() {
      shard.execute(disk::runNext);
      scheduler.runForMs(10);
    }

    boolean isScanning() {
      return disk.size() > 0;
    }
  }

  @Test
  void largeScansRunInOrderAndSmallOnesDoNotWait() throws Exception {
    List<Digest> large =
        List.of(new Digest("a", MANY_KEYS), new Digest("b", MANY_KEYS), new Digest("c", MANY_KEYS));

    assertThat(new Digest("small", 100).results).containsExactly(Status.OK);
    for (Digest next : large) {
      assertThat(large).filteredOn(Digest::isScanning).containsExactly(next);
      next.step();
      assertThat(next.results).containsExactly(Status.OK);
    }
  }

  @Test
  void aReplicaThatFailsDuringAHungReadGivesUpItsTurn() throws Exception {
    Digest hung = new Digest("a", MANY_KEYS);
    Digest next = new Digest("b", MANY_KEYS);
    scheduler.runForMs(5_000);
    assertThat(next.isScanning()).isFalse();

    var unused = hung.log.failUnexpectedly("a read", new IllegalStateException("injected"));
    scheduler.runForMs(1_000);
    next.step();
    hung.step();

    assertThat(next.results).containsExactly(Status.OK);
    assertThat(hung.results).containsExactly(Status.UNAVAILABLE);
  }
}
