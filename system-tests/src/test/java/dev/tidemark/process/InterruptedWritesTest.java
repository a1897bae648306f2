package dev.tidemark.process;

import static dev.tidemark.process.InterruptedWrites.PAGE_BYTES;
import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Arrays;
import org.apache.kafka.common.compress.Compression;
import org.apache.kafka.common.record.internal.MemoryRecords;
import org.apache.kafka.common.record.internal.SimpleRecord;
import org.apache.kafka.common.utils.Utils;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class InterruptedWritesTest {
  private static final String FIRST = "00000000000000000000";
  private static final String SECOND = "00000000000000000001";
  private static final byte[] BATCH =
      Utils.toArray(
          MemoryRecords.withRecords(Compression.NONE, new SimpleRecord(new byte[2 * PAGE_BYTES]))
              .buffer());

  @TempDir Path logDir;
  private Path partition;

  @BeforeEach
  void createLog() throws IOException {
    partition = Files.createDirectory(logDir.resolve("ledger-1"));
    Files.write(partition.resolve(FIRST + ".log"), BATCH);
    Files.write(partition.resolve("tidemark-txnindex-" + FIRST), new byte[12]);
    Files.write(partition.resolve(SECOND + ".log"), BATCH);
  }

  @Test
  void intactFilesExplainNothing() throws IOException {
    assertThat(InterruptedWrites.in(logDir).reports()).isEmpty();
  }

  @Test
  void aBatchTornBetweenPagesExplainsTheWithdrawalOfItsPartitionOnly() throws IOException {
    shorten(SECOND, PAGE_BYTES);

    InterruptedWrites writes = InterruptedWrites.in(logDir);

    assertThat(writes.explain(withdrawn("ledger-1"))).isTrue();
    assertThat(writes.explain(withdrawn("ledger-11"))).isFalse();
    assertThat(writes.explain(rebuilt(SECOND))).isFalse();
  }

  @Test
  void filesThatAKillCannotLeaveExplainNothing() throws IOException {
    shorten(FIRST, PAGE_BYTES);
    shorten(SECOND, PAGE_BYTES + 1);

    assertThat(InterruptedWrites.in(logDir).reports()).isEmpty();
  }

  @Test
  void anInterruptedSwapExplainsTheIndexesOfItsSegmentOnly() throws IOException {
    Files.move(partition.resolve(FIRST + ".log"), partition.resolve(FIRST + ".log.swap"));

    assertThat(InterruptedWrites.in(logDir).explain(rebuilt(FIRST))).isTrue();
    assertThat(InterruptedWrites.in(logDir).explain(rebuilt(SECOND))).isFalse();
  }

  @Test
  void anEmptyChecksumExplainsTheIndexesOfItsSegmentOnly() throws IOException {
    Files.write(partition.resolve("tidemark-txnindex-" + FIRST), new byte[0]);

    assertThat(InterruptedWrites.in(logDir).explain(rebuilt(FIRST))).isTrue();
    assertThat(InterruptedWrites.in(logDir).explain(rebuilt(SECOND))).isFalse();
  }

  private void shorten(String segment, int bytes) throws IOException {
    Files.write(partition.resolve(segment + ".log"), Arrays.copyOf(BATCH, bytes));
  }

  private static String withdrawn(String name) {
    return "ERROR %s cannot be opened and stays offline; other partitions are unaffected: its log ends at offset 1 and may have lost records; it rejoins"
        .formatted(name);
  }

  private String rebuilt(String segment) {
    return "WARN Rebuilding the missing or damaged indexes of %s (LogRecovery)"
        .formatted(partition.resolve(segment + ".log"));
  }
}
