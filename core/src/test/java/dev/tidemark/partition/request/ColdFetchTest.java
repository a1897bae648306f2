package dev.tidemark.partition.request;

import static org.assertj.core.api.Assertions.assertThat;

import dev.tidemark.freshness.ReadGates;
import dev.tidemark.log.Batches;
import dev.tidemark.log.common.AppendOrigin;
import dev.tidemark.metadata.MetadataView;
import dev.tidemark.protocol.FileRecords;
import dev.tidemark.replica.LeaderProofs;
import dev.tidemark.replica.PartitionLeader;
import dev.tidemark.replica.isr.CommittedPartition;
import dev.tidemark.virtual.FakeShard;
import java.util.ArrayList;
import java.util.List;
import org.apache.kafka.common.Uuid;
import org.apache.kafka.common.message.FetchResponseData.PartitionData;
import org.apache.kafka.common.protocol.Errors;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

/** A consumer's fetch of records that are not in the page cache. */
class ColdFetchTest {
  private final LocalPartitions local = new LocalPartitions();
  private final FakeShard shard = local.shard;
  private final ConsumerReads reads =
      new ConsumerReads(
          shard,
          local.partitions,
          ReplicaSelector.LEADER,
          new ReadGates(
              new ReadGates.Config(1, 50, 500),
              shard,
              new MetadataView(),
              null,
              LeaderProofs.NOT_NEEDED,
              null));
  private final List<PartitionData> responses = new ArrayList<>();
  private PartitionLeader leader;

  @BeforeEach
  void writeAndEvict() throws Exception {
    leader = local.open(0, 0);
    append();
    local.cache.evictAll();
    shard.hold("read");
  }

  private void append() throws Exception {
    leader.append(Batches.plain(shard.clock().wallMs(), "v"), AppendOrigin.CLIENT);
  }

  private Runnable fetch(long offset) {
    PartitionFetch wanted =
        new PartitionFetch(new PartitionFetch.Key("events", Uuid.ZERO_UUID, 0), offset, 0, -1, 999);
    Runnable cancel =
        reads.fetch(
            new ConsumerFetch(
                new FetchReader(false, (short) 12, "", false, FetchReader.Purpose.RECORDS),
                List.of(wanted),
                1,
                999,
                0),
            result -> responses.addAll(result.partitions()),
            failure -> {
              throw failure;
            });
    shard.runAll();
    return cancel;
  }

  private void finishLoading() {
    shard.release();
    shard.runAll();
  }

  @Test
  void aColdFetchWaitsForTheLoadAndAFetchOfNewRecordsDoesNot() throws Exception {
    fetch(0);
    assertThat(responses).isEmpty();
    append();
    fetch(1);
    assertThat(responses).hasSize(1);
    finishLoading();
    assertThat(responses).hasSize(2).allMatch(data -> data.records() instanceof FileRecords);
    assertThat(local.cache.coldReads).isEmpty();
  }

  @Test
  void theLeaderEpochIsCheckedAfterTheLoad() {
    fetch(0);
    leader.onCommitted(new CommittedPartition(1, 1, 1, List.of(1), List.of(1)));
    finishLoading();
    assertThat(responses)
        .extracting(PartitionData::errorCode)
        .containsExactly(Errors.FENCED_LEADER_EPOCH.code());
  }

  @Test
  void aCancelledFetchGetsNoResponse() {
    fetch(0).run();
    finishLoading();
    assertThat(responses).isEmpty();
  }

  @Test
  void afterRepeatedLoadFailuresTheFetchReadsDirectly() {
    local.cache.failsLoads = true;
    fetch(0);
    finishLoading();
    assertThat(responses).singleElement().matches(data -> data.records() instanceof FileRecords);
  }
}
