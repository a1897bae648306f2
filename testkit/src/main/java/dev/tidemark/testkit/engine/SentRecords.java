package dev.tidemark.testkit.engine;

import dev.tidemark.env.OutboundFrame;
import dev.tidemark.testkit.StoredRecord;
import dev.tidemark.testkit.Write;
import dev.tidemark.testkit.spi.WithContent;
import java.util.ArrayList;
import java.util.Collections;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import org.apache.kafka.common.KafkaException;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.message.ProduceResponseData;
import org.apache.kafka.common.protocol.ApiKeys;
import org.apache.kafka.common.protocol.Errors;
import org.apache.kafka.common.record.internal.MemoryRecords;
import org.apache.kafka.common.requests.ProduceRequest;

/** The records of a Produce request, kept until the response reports their outcome. */
final class SentRecords {
  private final String clientId;
  private final short acks;
  private final short version;
  private final TopicNames names;
  private final Map<TopicPartition, List<WithContent<StoredRecord>>> records = new HashMap<>();

  /** Copies the records, because the request's buffer is released. */
  SentRecords(ProduceRequest request, String clientId, TopicNames names) {
    this.clientId = clientId;
    this.acks = request.acks();
    this.version = request.version();
    this.names = names;
    for (var topic : request.data().topicData()) {
      String name = names.of(topic.name(), topic.topicId());
      for (var partition : topic.partitionData()) {
        if (partition.records() instanceof MemoryRecords sent) {
          records.put(new TopicPartition(name, partition.index()), read(sent));
        }
      }
    }
  }

  private static List<WithContent<StoredRecord>> read(MemoryRecords sent) {
    List<WithContent<StoredRecord>> found = new ArrayList<>();
    try {
      StoredRecords.add(found, sent, 0);
      return Collections.unmodifiableList(found);
    } catch (KafkaException e) {
      return List.of(); // invalid records; the broker reports the error to the client
    }
  }

  /** Combines each record with its result in the response. */
  List<WithContent<Write>> toWrites(int brokerId, OutboundFrame frame) {
    var response =
        (ProduceResponseData) Frames.response(ApiKeys.PRODUCE, version, Frames.body(frame));
    List<WithContent<Write>> writes = new ArrayList<>();
    for (var topic : response.responses()) {
      String name = names.of(topic.name(), topic.topicId());
      for (var partition : topic.partitionResponses()) {
        Errors error = Errors.forCode(partition.errorCode());
        long offset = partition.baseOffset();
        for (WithContent<StoredRecord> one :
            records.getOrDefault(new TopicPartition(name, partition.index()), List.of())) {
          writes.add(
              new WithContent<>(
                  new Write(
                      clientId,
                      brokerId,
                      acks,
                      name,
                      partition.index(),
                      error == Errors.NONE ? offset++ : -1,
                      error.name(),
                      one.record().key(),
                      one.record().value()),
                  one.content()));
        }
      }
    }
    return writes;
  }
}
