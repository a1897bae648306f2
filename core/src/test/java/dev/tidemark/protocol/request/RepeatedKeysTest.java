package dev.tidemark.protocol.request;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.io.IOException;
import java.io.InputStream;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.List;
import java.util.function.IntFunction;
import java.util.stream.IntStream;
import org.apache.kafka.common.errors.InvalidRequestException;
import org.apache.kafka.common.message.CreateTopicsRequestData;
import org.apache.kafka.common.message.CreateTopicsRequestData.CreatableTopic;
import org.apache.kafka.common.message.CreateTopicsRequestData.CreatableTopicConfig;
import org.apache.kafka.common.message.ProduceRequestData;
import org.apache.kafka.common.message.ProduceRequestData.TopicProduceData;
import org.apache.kafka.common.protocol.ApiKeys;
import org.apache.kafka.common.protocol.ApiMessage;
import org.apache.kafka.common.protocol.MessageUtil;
import org.apache.kafka.common.protocol.types.RawTaggedField;
import org.apache.kafka.common.requests.RequestHeader;
import org.apache.kafka.common.requests.RequestUtils;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

class RepeatedKeysTest {
  private static ApiMessage parse(ApiMessage data, short version) {
    RequestHeader header = new RequestHeader(ApiKeys.forId(data.apiKey()), version, "test", 1);
    ByteBuffer frame = RequestUtils.serialize(header.data(), header.headerVersion(), data, version);
    return ReceivedRequest.parse(frame).body().data();
  }

  /**
   * Renames the topics after adding them, because adding equal keys is the slow operation under
   * test.
   */
  private static ProduceRequestData produce(int topics, IntFunction<String> name) {
    List<TopicProduceData> entries =
        IntStream.range(0, topics)
            .mapToObj(i -> new TopicProduceData().setName("topic-" + i))
            .toList();
    ProduceRequestData data = new ProduceRequestData();
    data.topicData().addAll(entries);
    for (int i = 0; i < topics; i++) {
      entries.get(i).setName(name.apply(i));
    }
    return data;
  }

  private static void assertRejected(ApiMessage data, short version, String array) {
    assertThatThrownBy(() -> parse(data, version))
        .isInstanceOf(InvalidRequestException.class)
        .hasMessageContaining("repeats entries of '" + array + "'");
  }

  @ParameterizedTest
  @ValueSource(shorts = {3, 12})
  void equalKeysAndEqualHashesAreRejectedBeyondTheLimit(short version) {
    assertRejected(produce(257, i -> "t"), version, "topic_data");
    assertRejected(produce(2_000, i -> "t" + i / 200), version, "topic_data");
    assertRejected(
        produce(512, i -> Integer.toBinaryString(512 + i).replace("0", "Aa").replace("1", "BB")),
        version,
        "topic_data");
  }

  @ParameterizedTest
  @ValueSource(shorts = {3, 12})
  void distinctKeysAndSomeRepetitionsAreRead(short version) {
    for (ProduceRequestData data :
        List.of(
            produce(256, i -> "t"),
            produce(10_000, i -> "t" + i / 2),
            produce(10_000, i -> Integer.toString(i, 36)))) {
      assertThat(((ProduceRequestData) parse(data, version)).topicData())
          .hasSize(data.topicData().size());
    }
  }

  @Test
  void theSlicesOfARequestShareItsAllowanceForEqualKeys() {
    ByteBuffer slice =
        MessageUtil.toByteBufferAccessor(
                produce(1_000, i -> Integer.toString(i / 10 * 7_919)), (short) 12)
            .buffer();

    RepeatedKeys.check(ApiKeys.PRODUCE, (short) 12, slice.duplicate(), 1);
    assertThatThrownBy(() -> RepeatedKeys.check(ApiKeys.PRODUCE, (short) 12, slice, 100))
        .hasMessageContaining("repeats entries of 'topic_data'");
  }

  @Test
  void nestedArraysAreCheckedToo() {
    CreatableTopic topic = new CreatableTopic().setName("t");
    for (int i = 0; i < 300; i++) {
      topic.configs().add(new CreatableTopicConfig().setName("retention.ms").setValue("" + i));
    }
    CreateTopicsRequestData data = new CreateTopicsRequestData();
    data.topics().add(topic);
    assertRejected(data, (short) 7, "configs");
  }

  @Test
  void taggedFieldsCountTowardsTheLimitOnFields() {
    ProduceRequestData data = produce(1, i -> "t");
    for (int tag = 0; tag < CountedReadable.MAX_FIELDS; tag++) {
      data.unknownTaggedFields().add(new RawTaggedField(tag, new byte[0]));
    }
    ByteBuffer body = MessageUtil.toByteBufferAccessor(data, (short) 12).buffer();
    assertThatThrownBy(() -> RepeatedKeys.check(ApiKeys.PRODUCE, (short) 12, body, 1))
        .hasMessageContaining("fields; send several requests");
  }

  @Test
  void everyRequestWithKeysIsCheckedInEveryVersion() throws IOException {
    List<ApiKeys> keyed = new ArrayList<>();
    for (ApiKeys api : ApiKeys.values()) {
      try (InputStream spec =
          ApiKeys.class.getResourceAsStream("/common/message/" + api.name + "Request.json")) {
        if (new String(spec.readAllBytes(), StandardCharsets.UTF_8).contains("\"mapKey\": true")) {
          keyed.add(api);
        }
      }
    }
    assertThat(RepeatedKeys.KEYED_APIS).containsExactlyInAnyOrderElementsOf(keyed);
    for (ApiKeys api : keyed) {
      for (short version : api.allVersions()) {
        ByteBuffer body =
            MessageUtil.toByteBufferAccessor(api.messageType.newRequest(), version).buffer();
        RepeatedKeys.check(api, version, body, 1);
        assertThat(body.remaining()).as("%s %d", api, version).isZero();
      }
    }
  }
}
