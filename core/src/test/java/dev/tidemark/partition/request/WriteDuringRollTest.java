package dev.tidemark.partition.request;

import static org.assertj.core.api.Assertions.assertThat;

import dev.tidemark.freshness.RecordResult;
import dev.tidemark.log.Batches;
import dev.tidemark.log.common.LogConfig;
import dev.tidemark.metadata.MetadataView;
import dev.tidemark.records.RecordAccess;
import dev.tidemark.replica.PartitionLeader;
import dev.tidemark.shard.ShardCalls;
import dev.tidemark.virtual.FakeShard;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

/** A {@link RecordAccess} write has its true result, whatever follows its append after a roll. */
class WriteDuringRollTest {
  private static final long TIMEOUT_MS = 1_000;

  private final LocalPartitions local = new LocalPartitions();
  private final FakeShard shard = local.shard;
  private final List<RecordResult> results = new ArrayList<>();
  private RecordAccess access;
  private PartitionLeader leader;

  @BeforeEach
  void appendAfterARoll() throws IOException {
    leader = local.open(0, 0);
    leader.updateConfig(LogConfig.defaults().withSegmentBytes(1024));
    leader.log().files().useBackground(shard);
    access =
        new RecordAccess(
            1,
            local.router(ReplicaSelector.LEADER),
            new MetadataView(),
            new ShardCalls<>(List.of(shard), 0, index -> access));
    write();
    write();
    assertThat(leader.log().rolls().isRolling()).isTrue();
    results.clear();
    while (leader.log().logEndOffset() < 2) {
      assertThat(shard.runNext()).isTrue();
    }
  }

  private void write() {
    ByteBuffer batch = Batches.plain(shard.clock().wallMs(), "x".repeat(300));
    access.write("events", 0, batch, (short) -1, TIMEOUT_MS, results::add);
  }

  @Test
  void aTimeoutDoesNotReportThatNothingWasWritten() {
    shard.timers().advanceMs(TIMEOUT_MS);
    shard.runAll();

    assertThat(results).singleElement().isInstanceOf(RecordResult.Written.class);
  }

  @Test
  void theWriteHasItsPositionAlthoughTheLeadershipEnds() {
    local.partitions.replicaOf(leader.log()).stop();
    shard.runAll();

    assertThat(((RecordResult.Written) results.get(0)).position()).isNotNull();
  }
}
