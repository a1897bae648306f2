package dev.tidemark.protocol.request;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.List;
import java.util.SplittableRandom;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.apache.kafka.common.Uuid;
import org.apache.kafka.common.errors.InvalidRequestException;
import org.apache.kafka.common.message.ApiVersionsRequestData;
import org.apache.kafka.common.message.DescribeGroupsRequestData;
import org.apache.kafka.common.message.ListOffsetsResponseData;
import org.apache.kafka.common.message.ProduceRequestData;
import org.apache.kafka.common.message.RequestHeaderData;
import org.apache.kafka.common.message.ResponseHeaderData;
import org.apache.kafka.common.message.ShareFetchRequestData;
import org.apache.kafka.common.protocol.ApiKeys;
import org.apache.kafka.common.protocol.ApiMessage;
import org.apache.kafka.common.protocol.types.RawTaggedField;
import org.apache.kafka.common.record.internal.MemoryRecords;
import org.apache.kafka.common.requests.RequestHeader;
import org.apache.kafka.common.requests.RequestUtils;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/** The memory and the time that reading a large frame and joining its responses may take. */
class LargeFramesTest {
  private static ByteBuffer frame(ApiMessage body, int version) {
    var header = new RequestHeader(ApiKeys.forId(body.apiKey()), (short) version, "app", 0);
    return RequestUtils.serialize(header.data(), header.headerVersion(), body, (short) version);
  }

  @Test
  void theHeaderOfAnUnknownVersionHasALimitOnTaggedFieldsToo() {
    var header =
        new RequestHeaderData()
            .setRequestApiKey(ApiKeys.API_VERSIONS.id)
            .setRequestApiVersion((short) 99);
    for (int tag = 0; tag < 2_000; tag++) {
      header.unknownTaggedFields().add(new RawTaggedField(tag, new byte[0]));
    }
    ByteBuffer frame =
        RequestUtils.serialize(header, (short) 2, new ApiVersionsRequestData(), (short) 0);

    assertThat(LargeRequests.isLarge(frame)).isFalse();
    assertThatThrownBy(() -> ReceivedRequest.parse(frame))
        .isInstanceOf(InvalidRequestException.class)
        .hasMessageContaining("1000 entries");
  }

  @ParameterizedTest
  @ValueSource(ints = {8, 12})
  void aLargeBatchIsNotCopiedToTheHeap(int version) {
    var topic = new ProduceRequestData.TopicProduceData().setName("t");
    for (int bytes : List.of(17 << 20, 0, -1, 100)) {
      var records = bytes < 0 ? null : MemoryRecords.readableRecords(ByteBuffer.allocate(bytes));
      topic.partitionData().add(new ProduceRequestData.PartitionProduceData().setRecords(records));
    }
    var request = new ProduceRequestData();
    request.topicData().add(topic);
    ByteBuffer bytes = frame(request, version);

    ReceivedRequest received =
        LargeRequests.read(ByteBuffer.allocateDirect(bytes.remaining()).put(bytes).flip());

    var read = (ProduceRequestData) received.body().data();
    var partitions = read.topicData().iterator().next().partitionData();
    assertThat(ReceivedRequest.recordsOf(partitions.get(0)).isDirect()).isTrue();
    assertThat(partitions.equals(topic.partitionData())).isTrue();
  }

  @Test
  void aRequestThatWouldBeCopiedForItsSlicesHasALimitOnBytes() {
    String name = "x".repeat(30_000);
    var request =
        new DescribeGroupsRequestData()
            .setGroups(IntStream.range(0, 600).mapToObj(i -> name + i).toList());

    assertThatThrownBy(() -> LargeRequests.read(frame(request, 5)))
        .isInstanceOf(RequestLimitException.class)
        .hasMessageContaining("16777216 bytes");
  }

  @Test
  void taggedFieldsCountAsText() {
    var request = new ApiVersionsRequestData();
    request.unknownTaggedFields().add(new RawTaggedField(1, new byte[17 << 20]));

    assertThatThrownBy(() -> LargeRequests.read(frame(request, 3)))
        .isInstanceOf(RequestLimitException.class);
  }

  /** The encoded names have the same {@code ByteBuffer.hashCode}; a hash map takes minutes. */
  @Test
  @Timeout(value = 10, threadMode = Timeout.ThreadMode.SEPARATE_THREAD)
  void responsesWhoseTopicsCollideAreJoinedQuickly() {
    short version = 1;
    List<ByteBuffer> frames = new ArrayList<>();
    int topicBytes = 0;
    for (int slice = 0; slice < 64; slice++) {
      var response = new ListOffsetsResponseData();
      for (int i = 0; i < 1_024; i++) {
        String bits = Integer.toBinaryString((1 << 16) + slice * 1_024 + i);
        String name = bits.replace("0", "aA").replace("1", "BB");
        response.topics().add(new ListOffsetsResponseData.ListOffsetsTopicResponse().setName(name));
        topicBytes += Short.BYTES + name.length() + Integer.BYTES;
      }
      ByteBuffer body =
          RequestUtils.serialize(new ResponseHeaderData(), (short) 0, response, version);
      frames.add(ByteBuffer.allocate(4 + body.remaining()).putInt(0).put(body).flip());
    }

    var joined = JoinedResponse.of(new RequestHeader(ApiKeys.LIST_OFFSETS, version, "", 0), frames);

    assertThat(joined.length()).isEqualTo(3 * Integer.BYTES + topicBytes);
  }

  private static ByteBuffer shareFetch(Stream<Uuid> topics, int partitions) {
    var request = new ShareFetchRequestData().setGroupId("g").setMemberId("m");
    List<Uuid> ids = topics.toList();
    KeyedCollections.reserve(request.topics(), ids.size());
    for (Uuid id : ids) {
      var topic = new ShareFetchRequestData.FetchTopic().setTopicId(id);
      KeyedCollections.reserve(topic.partitions(), partitions);
      for (int i = 0; i < partitions; i++) {
        topic.partitions().add(new ShareFetchRequestData.FetchPartition().setPartitionIndex(i));
      }
      request.topics().add(topic);
    }
    return frame(request, 1);
  }

  /** Real ids are random, so they need no allowance, and get none from their partitions. */
  @ParameterizedTest
  @ValueSource(ints = {0, 2})
  void topicIdsThatCrowdAHashTableAreRejected(int partitions) {
    ByteBuffer frame =
        shareFetch(IntStream.range(0, 8_000).mapToObj(i -> new Uuid(0, i)), partitions);

    assertThatThrownBy(() -> LargeRequests.read(frame))
        .hasMessageContaining("the keys of 'topics' need more than");
  }

  @ParameterizedTest
  @CsvSource({"120000, 1", "1, 10000"})
  void randomTopicIdsAndConsecutivePartitionsAreAccepted(int topics, int partitions) {
    var random = new SplittableRandom(1);
    ByteBuffer frame =
        shareFetch(
            Stream.generate(() -> new Uuid(random.nextLong(), random.nextLong())).limit(topics),
            partitions);

    var read = (ShareFetchRequestData) LargeRequests.read(frame).body().data();

    assertThat(read.topics().size()).isEqualTo(topics);
    assertThat(read.topics().iterator().next().partitions().size()).isEqualTo(partitions);
  }
}
