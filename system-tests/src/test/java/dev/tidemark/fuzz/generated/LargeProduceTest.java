package dev.tidemark.fuzz.generated;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.util.List;
import java.util.stream.IntStream;
import org.apache.kafka.common.compress.Compression;
import org.apache.kafka.common.message.ProduceRequestData;
import org.apache.kafka.common.message.ProduceResponseData;
import org.apache.kafka.common.protocol.ApiKeys;
import org.apache.kafka.common.record.internal.MemoryRecords;
import org.apache.kafka.common.record.internal.SimpleRecord;
import org.apache.kafka.common.requests.AbstractResponse;
import org.apache.kafka.common.requests.RequestHeader;
import org.apache.kafka.common.requests.RequestUtils;
import org.junit.jupiter.api.Test;

/** An idempotent producer pipelines sliced and small requests to a node with several shards. */
class LargeProduceTest {
  private static final int TOPICS = 600;
  private static final RequestHeader HEADER = new RequestHeader(ApiKeys.PRODUCE, (short) 12, "", 0);

  private static void produce(Peer peer, int acks, int firstTopic, int sequence) {
    var request = new ProduceRequestData().setAcks((short) acks).setTimeoutMs(10_000);
    for (int i = firstTopic; i < TOPICS; i++) {
      var record = new SimpleRecord(VirtualNode.START_MS, new byte[i]);
      var records =
          MemoryRecords.withIdempotentRecords(Compression.NONE, 7, (short) 0, sequence, record);
      request
          .topicData()
          .add(
              new ProduceRequestData.TopicProduceData()
                  .setName("t" + i)
                  .setPartitionData(
                      List.of(new ProduceRequestData.PartitionProduceData().setRecords(records))));
    }
    peer.write(
        RequestUtils.serialize(
            HEADER.data(), HEADER.headerVersion(), request, HEADER.apiVersion()));
  }

  private static List<String> offsets(Peer peer) {
    var response = (ProduceResponseData) AbstractResponse.parseResponse(peer.read(), HEADER).data();
    return response.responses().stream()
        .map(topic -> topic.name() + "@" + topic.partitionResponses().get(0).baseOffset())
        .toList();
  }

  private static List<String> allAt(int offset) {
    return IntStream.range(0, TOPICS).mapToObj(i -> "t" + i + "@" + offset).toList();
  }

  @Test
  void batchesAndResponsesKeepTheirOrder() throws IOException {
    VirtualNode node = new VirtualNode(new VirtualNode.Setup(false, 3, false));
    new Administrator(node).createNumbered(0, TOPICS);
    Peer peer = new Peer(node, 1, "producer", false);

    produce(peer, 0, 0, 0);
    produce(peer, -1, 0, 1);
    produce(peer, 1, 0, 2);
    produce(peer, -1, TOPICS - 1, 3);
    node.advanceMs(250);

    assertThat(offsets(peer)).isEqualTo(allAt(1));
    assertThat(offsets(peer)).isEqualTo(allAt(2));
    assertThat(offsets(peer)).containsExactly("t599@3");
    assertThat(peer.framesInUse()).isZero();
  }
}
