package dev.tidemark.share;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.List;
import org.apache.kafka.coordinator.share.PersisterStateBatchCombiner;
import org.apache.kafka.server.share.fetch.RecordState;
import org.apache.kafka.server.share.persister.PartitionFactory;
import org.apache.kafka.server.share.persister.PersisterStateBatch;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class StoredCountsTest {
  private static PersisterStateBatch batch(RecordState state, int count) {
    return new PersisterStateBatch(0, 0, state.id(), (short) count);
  }

  @ParameterizedTest
  @CsvSource({
    "ACKNOWLEDGED, AVAILABLE",
    "ARCHIVING, AVAILABLE",
    "ARCHIVED, AVAILABLE",
    "ARCHIVING, ACKNOWLEDGED",
    "ARCHIVED, ARCHIVING"
  })
  void aStateOutlastsALateWriteWithAHigherCount(RecordState kept, RecordState late) {
    List<PersisterStateBatch> combined =
        new PersisterStateBatchCombiner(
                List.of(StoredCounts.toStored(batch(kept, 1))),
                List.of(StoredCounts.toStored(batch(late, 25))),
                0)
            .combineStateBatches();

    var stored = PartitionFactory.newPartitionAllData(0, 0, 0, (short) 0, null, combined);

    assertThat(StoredCounts.fromStored(stored).stateBatches()).containsExactly(batch(kept, 1));
  }
}
