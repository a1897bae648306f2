package dev.tidemark.log;

import static org.assertj.core.api.Assertions.assertThat;

import dev.tidemark.log.common.AppendOrigin;
import dev.tidemark.log.common.AppendResult;
import dev.tidemark.log.producer.ProducerEntry;
import dev.tidemark.virtual.FakeShard;
import java.util.List;
import org.junit.jupiter.api.Test;

class ProducerEvictionTest {
  private final LogFixture fixture = new LogFixture();

  private AppendResult append(PartitionLog log, long producerId, int sequence, int leaderEpoch)
      throws Exception {
    return log.append(
        Batches.of(producerId, 0, sequence, fixture.clock.wallMs(), "v"),
        leaderEpoch,
        AppendOrigin.CLIENT);
  }

  private PartitionLog withProducers(PartitionLog log, int count, int leaderEpoch)
      throws Exception {
    for (int id = 0; id < count; id++) {
      append(log, id, 0, leaderEpoch);
    }
    return log;
  }

  @Test
  void theLeastRecentProducersAreEvictedAlsoAfterRecovery() throws Exception {
    PartitionLog quiet = withProducers(new LogFixture().open(), 10, 1);
    PartitionLog crowded = withProducers(fixture.open(), 100, 1);
    append(crowded, 0, 1, 1);
    FakeShard shard = new FakeShard();
    crowded.files().useBackground(shard);

    ProducerEviction.run(List.of(crowded, quiet), 40, Long.MAX_VALUE);

    assertThat(quiet.producers().count()).isEqualTo(10);
    List<ProducerEntry> kept = crowded.producers().entries();
    assertThat(kept).extracting(ProducerEntry::producerId).hasSize(20).contains(0L, 81L, 99L);
    shard.runAll();
    PartitionLog recovered = fixture.openAfterKill(0);
    assertThat(recovered.producers().entries()).isEqualTo(kept);
    assertThat(append(recovered, 0, 1, 1).baseOffset()).as("a retry").isEqualTo(100);
    assertThat(append(recovered, 1, 1, 1).baseOffset()).as("an evicted producer").isEqualTo(101);
  }

  @Test
  void producersThatReuseTruncatedOffsetsAreRecovered() throws Exception {
    PartitionLog log = withProducers(fixture.open(), 50, 1);
    log.evictProducers(10, Long.MAX_VALUE);
    log.truncation().truncateTo(0);
    withProducers(log, 50, 2);

    assertThat(fixture.openAfterKill(0).producers().count()).isEqualTo(50);
  }

  @Test
  void producersThatMayStillRetryAreEvictedOnlyFarBeyondTheLimit() throws Exception {
    PartitionLog log = withProducers(fixture.open(), 100, 1);
    ProducerLimit limit = new ProducerLimit();
    limit.update(List.of(log), 80, fixture.clock);
    assertThat(log.producers().count()).isEqualTo(100);
    limit.update(List.of(log), 76, fixture.clock);
    assertThat(log.producers().count()).isEqualTo(57);
  }
}
