import java.io.IOException;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.message.CreateTopicsRequestData;
import org.apache.kafka.common.message.CreateTopicsRequestData.CreatableTopic;
import org.apache.kafka.common.message.CreateTopicsResponseData;
import org.apache.kafka.common.message.DeleteTopicsRequestData;
import org.apache.kafka.common.message.DeleteTopicsResponseData;
import org.apache.kafka.common.message.DescribeQuorumResponseData;
import org.apache.kafka.common.message.MetadataRequestData;
import org.apache.kafka.common.message.MetadataResponseData;
import org.apache.kafka.common.message.ProduceRequestData;
import org.apache.kafka.common.message.ProduceRequestData.TopicProduceData;
import org.apache.kafka.common.message.ProduceResponseData;
import org.apache.kafka.common.protocol.ApiMessage;
import org.apache.kafka.common.protocol.Errors;
import org.apache.kafka.common.requests.DescribeQuorumRequest;

/** Creates, deletes and inspects topics through one broker. */
record Topics(String broker) {
  private static final int TIMEOUT_MS = 60_000;

  /** A partition; {@code address} is empty without a leader that the broker knows. */
  record State(int leaderId, String address, int inSync) {}

  private static <T extends ApiMessage> T call(
      String address, ApiMessage request, int version, Class<T> type) throws IOException {
    try (Wire wire = new Wire(address)) {
      return wire.call(request, version, type);
    }
  }

  private static void requireNone(short error, String what) throws IOException {
    if (error != 0) {
      throw new IOException(what + " failed with " + Errors.forCode(error));
    }
  }

  void create(String name, int partitions, int replicas) throws IOException {
    CreateTopicsRequestData request = new CreateTopicsRequestData().setTimeoutMs(TIMEOUT_MS);
    request
        .topics()
        .add(
            new CreatableTopic()
                .setName(name)
                .setNumPartitions(partitions)
                .setReplicationFactor((short) replicas));
    var result = call(broker, request, 5, CreateTopicsResponseData.class).topics().find(name);
    requireNone(result.errorCode(), "Creating " + name + " (" + result.errorMessage() + ")");
  }

  void delete(String name) throws IOException {
    var request = new DeleteTopicsRequestData().setTopicNames(List.of(name));
    var response = call(broker, request.setTimeoutMs(TIMEOUT_MS), 4, DeleteTopicsResponseData.class);
    requireNone(response.responses().find(name).errorCode(), "Deleting " + name);
  }

  int activeController() throws IOException {
    var request = DescribeQuorumRequest.singletonRequest(new TopicPartition("__cluster_metadata", 0));
    var response = call(broker, request, 0, DescribeQuorumResponseData.class);
    requireNone(response.errorCode(), "DescribeQuorum");
    return response.topics().get(0).partitions().get(0).leaderId();
  }

  private MetadataResponseData metadata() throws IOException {
    return call(broker, new MetadataRequestData().setTopics(null), 9, MetadataResponseData.class);
  }

  int brokerCount() throws IOException {
    return metadata().brokers().size();
  }

  /** The partitions of the topics whose names begin with {@code prefix}. */
  Map<TopicPartition, State> partitions(String prefix) throws IOException {
    MetadataResponseData metadata = metadata();
    Map<Integer, String> addresses = new HashMap<>();
    metadata.brokers().forEach(one -> addresses.put(one.nodeId(), one.host() + ":" + one.port()));
    Map<TopicPartition, State> states = new HashMap<>();
    for (var topic : metadata.topics()) {
      if (topic.name().startsWith(prefix)) {
        for (var one : topic.partitions()) {
          states.put(
              new TopicPartition(topic.name(), one.partitionIndex()),
              new State(
                  one.leaderId(), addresses.getOrDefault(one.leaderId(), ""), one.isrNodes().size()));
        }
      }
    }
    return states;
  }

  /** The leaders' addresses, by partition. */
  List<String> leaders(String topic) throws IOException {
    Map<Integer, String> addresses = new TreeMap<>();
    partitions(topic)
        .forEach(
            (partition, state) -> {
              if (partition.topic().equals(topic)) {
                addresses.put(partition.partition(), state.address());
              }
            });
    return new ArrayList<>(addresses.values());
  }

  /** Sends one record to each partition at its current leader; returns those that failed. */
  Set<TopicPartition> writeOnce(Set<TopicPartition> wanted) throws IOException {
    Batch batch = Batch.of(1, 100, "none");
    Map<String, ProduceRequestData> requests = new HashMap<>();
    partitions("")
        .forEach(
            (partition, state) -> {
              if (wanted.contains(partition) && !state.address().isEmpty()) {
                var topics =
                    requests.computeIfAbsent(state.address(), at -> Batch.emptyRequest()).topicData();
                TopicProduceData topic = new TopicProduceData().setName(partition.topic());
                if (topics.find(topic) == null) {
                  topics.add(topic);
                }
                topics.find(topic).partitionData().add(batch.to(partition.partition()));
              }
            });
    Set<TopicPartition> failed = new HashSet<>(wanted);
    requests.entrySet().parallelStream()
        .map(request -> acknowledged(request.getKey(), request.getValue()))
        .toList()
        .forEach(failed::removeAll);
    return failed;
  }

  private static Set<TopicPartition> acknowledged(String leader, ProduceRequestData request) {
    Set<TopicPartition> done = new HashSet<>();
    try {
      var response = call(leader, request, Batch.PRODUCE_VERSION, ProduceResponseData.class);
      for (var topic : response.responses()) {
        topic.partitionResponses().stream()
            .filter(one -> one.errorCode() == 0)
            .forEach(one -> done.add(new TopicPartition(topic.name(), one.index())));
      }
    } catch (IOException e) {
      return Set.of(); // a killed leader; the caller tries again
    }
    return done;
  }
}
