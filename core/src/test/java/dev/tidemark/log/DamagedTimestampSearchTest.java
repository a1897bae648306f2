package dev.tidemark.log;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.tidemark.log.common.AppendOrigin;
import dev.tidemark.log.common.CorruptLogException;
import dev.tidemark.log.file.FileNames;
import java.io.IOException;
import java.nio.ByteBuffer;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** A search by timestamp fails at a damaged batch, instead of returning another offset or none. */
class DamagedTimestampSearchTest {
  private static final int BATCHES = 6;
  private static final int DAMAGED = 2;
  private static final int MAX_TIMESTAMP_AT = 35;
  private static final long FIRST_MS = 1_000;

  private final LogFixture fixture = new LogFixture();
  private PartitionLog log;

  @BeforeEach
  void write() throws Exception {
    log = fixture.open();
    for (int i = 0; i < BATCHES; i++) {
      log.append(Batches.plain(FIRST_MS + i, "x"), 0, AppendOrigin.CLIENT);
    }
    assertThat(log.lookups().offsetForTimestamp(FIRST_MS + DAMAGED, BATCHES).offset())
        .isEqualTo(DAMAGED);
  }

  private void overwrite(int field, long value) throws IOException {
    int position = (int) log.sizeInBytes() / BATCHES * DAMAGED + field;
    byte[] bytes = ByteBuffer.allocate(Long.BYTES).putLong(value).array();
    fixture.overwrite(FileNames.of(0, FileNames.LOG), position, bytes);
  }

  @ParameterizedTest
  @ValueSource(longs = {-1L << 62, 0, 3, 4, 1L << 49})
  void aChangedBaseOffset(long baseOffset) throws IOException {
    overwrite(0, baseOffset);

    assertThatThrownBy(() -> log.lookups().offsetForTimestamp(FIRST_MS + DAMAGED, BATCHES))
        .isInstanceOf(CorruptLogException.class);
    assertThatThrownBy(() -> log.lookups().maxTimestamp(BATCHES - 1))
        .isInstanceOf(CorruptLogException.class);
  }

  @Test
  void aBaseOffsetThatSeemsToBeAboveTheHighWatermark() throws IOException {
    overwrite(0, BATCHES - 1);

    assertThatThrownBy(() -> log.lookups().maxTimestamp(BATCHES - 1))
        .isInstanceOf(CorruptLogException.class);
  }

  @Test
  void aRaisedMaxTimestamp() throws IOException {
    overwrite(MAX_TIMESTAMP_AT, FIRST_MS + (1 << 20));

    assertThatThrownBy(() -> log.lookups().maxTimestamp(BATCHES - 1))
        .isInstanceOf(CorruptLogException.class);
  }

  @Test
  void aLoweredMaxTimestamp() throws IOException {
    overwrite(MAX_TIMESTAMP_AT, 0);

    assertThatThrownBy(() -> log.lookups().offsetForTimestamp(FIRST_MS + DAMAGED, BATCHES))
        .isInstanceOf(CorruptLogException.class);
  }
}
