import static java.nio.charset.StandardCharsets.US_ASCII;

import java.io.IOException;
import java.nio.ByteBuffer;
import java.util.List;
import java.util.Random;
import org.apache.kafka.common.compress.Compression;
import org.apache.kafka.common.message.ProduceRequestData;
import org.apache.kafka.common.message.ProduceRequestData.PartitionProduceData;
import org.apache.kafka.common.message.ProduceRequestData.TopicProduceData;
import org.apache.kafka.common.protocol.Errors;
import org.apache.kafka.common.record.internal.MemoryRecords;
import org.apache.kafka.common.record.internal.SimpleRecord;

/** A record batch without a producer id, so that the same bytes can be sent again and again. */
record Batch(MemoryRecords records, int count) {
  /** The last version whose response has its error code at a fixed place. */
  static final int PRODUCE_VERSION = 8;

  private static final String[] WORDS =
      "order user item price state region device session".split(" ");

  /** JSON-like values, the same on every run. */
  static Batch of(int count, int valueBytes, String codec) {
    Random random = new Random(1);
    SimpleRecord[] records = new SimpleRecord[count];
    for (int i = 0; i < count; i++) {
      StringBuilder text = new StringBuilder("{");
      while (text.length() < valueBytes) {
        text.append('"').append(WORDS[random.nextInt(WORDS.length)]).append("\":");
        text.append(random.nextInt(1_000_000)).append(',');
      }
      byte[] value = text.substring(0, valueBytes).getBytes(US_ASCII);
      records[i] = new SimpleRecord(System.currentTimeMillis(), value);
    }
    return new Batch(MemoryRecords.withRecords(Compression.of(codec).build(), records), count);
  }

  static ProduceRequestData emptyRequest() {
    return new ProduceRequestData().setAcks((short) -1).setTimeoutMs(30_000);
  }

  PartitionProduceData to(int partition) {
    return new PartitionProduceData().setIndex(partition).setRecords(records);
  }

  ByteBuffer frame(String topic, int partition) {
    ProduceRequestData request = emptyRequest();
    request
        .topicData()
        .add(new TopicProduceData().setName(topic).setPartitionData(List.of(to(partition))));
    return Wire.frame(request, PRODUCE_VERSION);
  }

  /** Throws unless the response to a {@link #frame} acknowledges it. Allocates nothing. */
  static void requireAcknowledged(ByteBuffer response) throws IOException {
    int topicAt = response.position() + 8; // after the correlation id and the number of topics
    short error = response.getShort(topicAt + 2 + response.getShort(topicAt) + 8);
    if (error != 0) {
      throw new IOException("Produce failed with " + Errors.forCode(error));
    }
  }
}
