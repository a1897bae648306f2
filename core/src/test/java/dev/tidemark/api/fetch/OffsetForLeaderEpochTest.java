package dev.tidemark.api.fetch;

import static org.assertj.core.api.Assertions.assertThat;

import dev.tidemark.node.SimBroker;
import dev.tidemark.node.SimClient;
import dev.tidemark.protocol.field.PrivateField;
import java.util.List;
import java.util.Map;
import org.apache.kafka.common.message.OffsetForLeaderEpochRequestData;
import org.apache.kafka.common.message.OffsetForLeaderEpochRequestData.OffsetForLeaderPartition;
import org.apache.kafka.common.message.OffsetForLeaderEpochRequestData.OffsetForLeaderTopic;
import org.apache.kafka.common.message.OffsetForLeaderEpochResponseData.EpochEndOffset;
import org.apache.kafka.common.protocol.Errors;
import org.apache.kafka.common.requests.OffsetsForLeaderEpochRequest;
import org.apache.kafka.common.requests.OffsetsForLeaderEpochResponse;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class OffsetForLeaderEpochTest {
  private static final String TOPIC = "events";

  @ParameterizedTest
  @CsvSource({"3, false", "4, true"})
  void aReplicaGetsPrivateFieldsOnlyInVersionsWithTaggedFields(short version, boolean hasField) {
    SimBroker broker = SimBroker.create(Map.of());
    assertThat(new SimClient(broker, broker.clock()).create(TOPIC)).isEqualTo(Errors.NONE);
    var data = new OffsetForLeaderEpochRequestData().setReplicaId(2);
    data.topics()
        .add(
            new OffsetForLeaderTopic()
                .setTopic(TOPIC)
                .setPartitions(List.of(new OffsetForLeaderPartition().setLeaderEpoch(0))));

    EpochEndOffset end =
        broker
            .call(
                new OffsetsForLeaderEpochRequest(data, version),
                OffsetsForLeaderEpochResponse.class)
            .data()
            .topics()
            .find(TOPIC)
            .partitions()
            .get(0);

    assertThat(Errors.forCode(end.errorCode())).isEqualTo(Errors.NONE);
    assertThat(end.endOffset()).isZero();
    assertThat(PrivateField.FOLLOWER_MAY_RESTART.isIn(end)).isEqualTo(hasField);
  }
}
