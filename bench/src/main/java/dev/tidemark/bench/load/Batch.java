package dev.tidemark.bench.load;

import static java.nio.charset.StandardCharsets.US_ASCII;

import java.io.IOException;
import java.nio.ByteBuffer;
import java.util.Collection;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.Set;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.compress.Compression;
import org.apache.kafka.common.message.ProduceRequestData;
import org.apache.kafka.common.message.ProduceRequestData.PartitionProduceData;
import org.apache.kafka.common.message.ProduceRequestData.TopicProduceData;
import org.apache.kafka.common.message.ProduceResponseData;
import org.apache.kafka.common.protocol.Errors;
import org.apache.kafka.common.record.internal.MemoryRecords;
import org.apache.kafka.common.record.internal.SimpleRecord;

/** A record batch without a producer id, so that the same bytes can be sent repeatedly. */
public record Batch(MemoryRecords records, int count) {
  /** The last version whose response has its error code at a fixed position. */
  private static final int PRODUCE_VERSION = 8;

  private static final List<String> WORDS =
      List.of("order", "user", "item", "price", "state", "region", "device", "session");

  /** Builds a batch of JSON-like values, which are the same in every run. */
  public static Batch of(int count, int valueBytes, String codec) {
    Random random = new Random(1);
    SimpleRecord[] records = new SimpleRecord[count];
    for (int i = 0; i < count; i++) {
      StringBuilder text = new StringBuilder("{");
      while (text.length() < valueBytes) {
        text.append('"').append(WORDS.get(random.nextInt(WORDS.size()))).append("\":");
        text.append(random.nextInt(1_000_000)).append(',');
      }
      byte[] value = text.substring(0, valueBytes).getBytes(US_ASCII);
      records[i] = new SimpleRecord(System.currentTimeMillis(), value);
    }
    return new Batch(MemoryRecords.withRecords(Compression.of(codec).build(), records), count);
  }

  /**
   * Sends this batch to all the partitions in one request, and returns those that acknowledged it.
   */
  public Set<TopicPartition> writeTo(Endpoint leader, Collection<TopicPartition> partitions)
      throws Exception {
    Set<TopicPartition> acknowledged = new HashSet<>();
    var response =
        Wire.call(leader, request(partitions), PRODUCE_VERSION, ProduceResponseData.class);
    for (var topic : response.responses()) {
      topic.partitionResponses().stream()
          .filter(one -> one.errorCode() == 0)
          .forEach(one -> acknowledged.add(new TopicPartition(topic.name(), one.index())));
    }
    return acknowledged;
  }

  /** Returns the size of a Produce request with this batch, including its length prefix. */
  public int frameBytes(Topic topic) {
    return frame(topic.name(), 0).remaining();
  }

  ByteBuffer frame(String topic, int partition) {
    return Wire.frame(request(List.of(new TopicPartition(topic, partition))), PRODUCE_VERSION);
  }

  ProduceRequestData request(Collection<TopicPartition> partitions) {
    Map<String, TopicProduceData> topics = new HashMap<>();
    for (TopicPartition partition : partitions) {
      topics
          .computeIfAbsent(partition.topic(), name -> new TopicProduceData().setName(name))
          .partitionData()
          .add(new PartitionProduceData().setIndex(partition.partition()).setRecords(records));
    }
    ProduceRequestData request = new ProduceRequestData().setAcks((short) -1).setTimeoutMs(30_000);
    request.topicData().addAll(topics.values());
    return request;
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
