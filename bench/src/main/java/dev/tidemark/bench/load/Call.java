package dev.tidemark.bench.load;

import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.config.ConfigResource;
import org.apache.kafka.common.message.ApiVersionsRequestData;
import org.apache.kafka.common.message.FetchRequestData;
import org.apache.kafka.common.message.FetchRequestData.FetchPartition;
import org.apache.kafka.common.message.FetchRequestData.FetchTopic;
import org.apache.kafka.common.message.IncrementalAlterConfigsRequestData;
import org.apache.kafka.common.message.IncrementalAlterConfigsRequestData.AlterConfigsResource;
import org.apache.kafka.common.message.IncrementalAlterConfigsRequestData.AlterableConfig;
import org.apache.kafka.common.message.ListOffsetsRequestData;
import org.apache.kafka.common.message.ListOffsetsRequestData.ListOffsetsPartition;
import org.apache.kafka.common.message.ListOffsetsRequestData.ListOffsetsTopic;
import org.apache.kafka.common.message.OffsetCommitRequestData;
import org.apache.kafka.common.message.OffsetCommitRequestData.OffsetCommitRequestPartition;
import org.apache.kafka.common.message.OffsetCommitRequestData.OffsetCommitRequestTopic;
import org.apache.kafka.common.protocol.ApiMessage;
import org.apache.kafka.common.protocol.Errors;
import org.apache.kafka.common.requests.ListOffsetsRequest;

/** A request of which only the error code matters. */
public record Call(ApiMessage request, int version) {
  /** Writes a record of 100 bytes; {@code acks} is -1 for all. */
  public static Call write(TopicPartition partition, int acks) {
    return new Call(Batch.of(1, 100, "none").request(List.of(partition)).setAcks((short) acks), 8);
  }

  /** Fetches the first batch. */
  public static Call fetch(TopicPartition partition) {
    var wanted = new FetchPartition().setPartition(partition.partition()).setPartitionMaxBytes(1);
    var topic = new FetchTopic().setTopic(partition.topic()).setPartitions(List.of(wanted));
    return new Call(new FetchRequestData().setTopics(List.of(topic)), 11);
  }

  public static Call latestOffset(TopicPartition partition) {
    var wanted =
        new ListOffsetsPartition()
            .setPartitionIndex(partition.partition())
            .setTimestamp(ListOffsetsRequest.LATEST_TIMESTAMP);
    var topic = new ListOffsetsTopic().setName(partition.topic()).setPartitions(List.of(wanted));
    return new Call(new ListOffsetsRequestData().setReplicaId(-1).setTopics(List.of(topic)), 5);
  }

  /** Commits an offset for a group without members. */
  public static Call commit(String group, TopicPartition partition) {
    var offset = new OffsetCommitRequestPartition().setPartitionIndex(partition.partition());
    var topic =
        new OffsetCommitRequestTopic().setName(partition.topic()).setPartitions(List.of(offset));
    return new Call(new OffsetCommitRequestData().setGroupId(group).setTopics(List.of(topic)), 8);
  }

  /** Sets {@code retention.ms} to a day plus {@code extraMs}, which takes a metadata commit. */
  public static Call alterRetention(Topic topic, int extraMs) {
    var resource =
        new AlterConfigsResource()
            .setResourceType(ConfigResource.Type.TOPIC.id())
            .setResourceName(topic.name());
    String value = String.valueOf(86_400_000 + extraMs);
    resource.configs().add(new AlterableConfig().setName("retention.ms").setValue(value));
    var request = new IncrementalAlterConfigsRequestData();
    request.resources().add(resource);
    return new Call(request, 1);
  }

  /** The errors of concurrent calls, and the time from the first request to the last response. */
  public record Burst(List<Errors> errors, double seconds) {}

  /** Opens a connection for each call, and then sends them all before it reads a response. */
  public static Burst burst(Endpoint broker, List<Call> calls) throws IOException {
    List<Wire> wires = new ArrayList<>();
    try {
      for (int i = 0; i < calls.size(); i++) {
        wires.add(new Wire(broker));
        wires.get(i).exchange(new ApiVersionsRequestData(), 0); // waits until it is accepted
      }
      long startNs = System.nanoTime();
      for (int i = 0; i < calls.size(); i++) {
        calls.get(i).send(wires.get(i));
      }
      List<Errors> errors = new ArrayList<>();
      for (int i = 0; i < calls.size(); i++) {
        errors.add(calls.get(i).receive(wires.get(i)));
      }
      errors.removeIf(Errors.NONE::equals);
      return new Burst(errors, (System.nanoTime() - startNs) / 1e9);
    } finally {
      for (Wire wire : wires) {
        wire.close();
      }
    }
  }

  Errors exchange(Wire wire) throws IOException {
    send(wire);
    return receive(wire);
  }

  private void send(Wire wire) throws IOException {
    wire.send(Wire.frame(request, version));
  }

  private Errors receive(Wire wire) throws IOException {
    return wire.responseTo(request, version).errorCounts().keySet().stream()
        .filter(error -> error != Errors.NONE)
        .findAny()
        .orElse(Errors.NONE);
  }
}
