package dev.tidemark.log;

import static org.assertj.core.api.Assertions.assertThat;

import dev.tidemark.log.common.AppendOrigin;
import dev.tidemark.protocol.batch.EpochMarker;
import dev.tidemark.protocol.batch.StoredRecords;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.util.Objects;
import org.junit.jupiter.api.Test;

class EpochMarkerTest {
  private final LogFixture fixture = new LogFixture();

  private static void mark(PartitionLog log, int epoch) throws Exception {
    log.append(EpochMarker.of(1, epoch), epoch, AppendOrigin.COORDINATOR);
  }

  @Test
  void aMarkerIsNotFoundByTimeAndDoesNotProlongRetention() throws Exception {
    fixture.settings = fixture.settings.withRetentionMs(1_000);
    PartitionLog log = fixture.open();
    fixture.append(log, 1, "a");
    fixture.clock.advanceMs(2_000);
    mark(log, 2);
    assertThat(log.lookups().offsetForTimestamp(fixture.clock.wallMs(), 2)).isNull();
    assertThat(log.retention().deleteOldSegments(2)).isEqualTo(1);
    assertThat(log.logStartOffset()).isEqualTo(2);
  }

  @Test
  void aSegmentThatStartsWithAMarkerKeepsItsAgeOverARestart() throws Exception {
    fixture.settings = fixture.settings.withSegmentMs(1_000);
    PartitionLog log = fixture.open();
    mark(log, 1);
    fixture.append(log, 1, "a");
    fixture.clock.advanceMs(2_000);
    log = fixture.openAfterCleanShutdown(log);
    fixture.append(log, 1, "b");
    assertThat(log.files().segmentCount()).isEqualTo(2);
  }

  @Test
  void lostTailsNeitherCountNorShowMarkers() throws Exception {
    PartitionLog log = fixture.open();
    mark(log, 1);
    fixture.append(log, 1, "a");
    mark(log, 2);

    TailCopy all = copyFrom(log, 0);
    assertThat(Objects.requireNonNull(all.finish()).records()).isEqualTo(1);
    assertThat(StoredRecords.of(ByteBuffer.wrap(log.dir().readAll(all.fileName()))))
        .extracting(StoredRecords.Stored::offset)
        .containsExactly(1L);
    TailCopy markerOnly = copyFrom(log, 2);
    assertThat(markerOnly.finish()).isNull();
    assertThat(log.dir().list()).noneMatch(name -> name.startsWith(markerOnly.fileName()));
  }

  private static TailCopy copyFrom(PartitionLog log, long offset) throws IOException {
    TailCopy copy = new TailCopy(log, offset, 3, 0, Long.MAX_VALUE);
    copy.copyPart(Objects.requireNonNull(copy.nextPart()));
    return copy;
  }
}
