package dev.tidemark.share;

import static org.assertj.core.api.Assertions.assertThat;

import com.sun.management.ThreadMXBean;
import java.lang.management.ManagementFactory;
import java.util.List;
import java.util.stream.LongStream;
import org.apache.kafka.common.compress.Compression;
import org.apache.kafka.common.record.internal.MemoryRecords;
import org.apache.kafka.common.record.internal.SimpleRecord;
import org.junit.jupiter.api.Test;

class DeadLetterTest {
  @Test
  void aRecordThatCannotFitItsQueueIsFoundWithoutACopy() {
    int large = 16 << 20;
    var small = new SimpleRecord(new byte[10]);
    MemoryRecords source =
        MemoryRecords.withRecords(
            Compression.gzip().build(), small, new SimpleRecord(new byte[large]), small);
    List<DeadLetter> letters =
        LongStream.range(0, 3).mapToObj(offset -> new DeadLetter(null, offset)).toList();
    var threads = (ThreadMXBean) ManagementFactory.getThreadMXBean();
    long before = threads.getCurrentThreadAllocatedBytes();

    List<DeadLetter> first = DeadLetter.thatMayFit(letters, source, 1 << 20);

    assertThat(threads.getCurrentThreadAllocatedBytes() - before).isLessThan(large / 2);
    assertThat(first).containsExactly(letters.getFirst());
  }
}
