package dev.tidemark.protocol.field;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.HashMap;
import java.util.HashSet;
import java.util.HexFormat;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.stream.Stream;
import org.apache.kafka.common.message.ApiMessageType;
import org.apache.kafka.common.message.EnvelopeRequestData;
import org.apache.kafka.common.message.FetchResponseData.PartitionData;
import org.apache.kafka.common.message.LeaderChangeMessage;
import org.apache.kafka.common.protocol.MessageUtil;
import org.apache.kafka.common.protocol.types.BoundField;
import org.apache.kafka.common.protocol.types.Schema;
import org.apache.kafka.common.protocol.types.TaggedFields;
import org.apache.kafka.coordinator.group.generated.ConsumerGroupMetadataValue;
import org.apache.kafka.coordinator.group.generated.OffsetCommitValue;
import org.apache.kafka.coordinator.group.generated.ShareGroupMetadataValue;
import org.apache.kafka.coordinator.group.generated.ShareGroupStatePartitionMetadataValue;
import org.apache.kafka.coordinator.group.generated.StreamsGroupMetadataValue;
import org.apache.kafka.coordinator.share.generated.ShareSnapshotValue;
import org.apache.kafka.coordinator.share.generated.ShareUpdateValue;
import org.apache.kafka.coordinator.transaction.generated.TransactionLogValue;
import org.junit.jupiter.api.Test;

class PrivateFieldTest {
  @Test
  void tagsKeepTheValuesOfTheirFirstRelease() {
    assertThat(
            Arrays.stream(PrivateField.values()).map(one -> one + " " + one.tag + " " + one.since))
        .containsExactlyInAnyOrderElementsOf(
            """
            SHARD_ROUTE 10110 SECOND
            VERIFIED_OFFSET 10042 THIRD
            LOG_END_OFFSET 10000 FIRST
            EPOCH_VERIFIED 10040 SECOND
            FINAL_END 10041 SECOND
            RECORD_EPOCHS 10042 THIRD
            PURGE_NOTICE 10043 THIRD
            RECORDS_END 10044 THIRD
            EARLIER_PRODUCERS 10170 FIFTH
            ARRIVALS 10180 SIXTH
            STALL_TIMEOUT 10162 FIFTH
            READ_POINT 10061 SECOND
            KNOWN_REGISTRATION 10002 FIRST
            SYNCED_TOPICS 10011 SECOND
            RESTORED 10210 SIXTH
            ADMISSION 10140 FOURTH
            FOUNDER 10140 FOURTH
            REPLICA_REPORTS 10010 SECOND
            ONLINE_LOG_DIRS 10011 THIRD
            SESSION_TIMEOUT 10001 FIRST
            CONFIRMATION 10060 SECOND
            WALL_CLOCK 10130 FOURTH
            DEFAULT_GROWTH 10190 SIXTH
            RENEW_LEADERSHIP 10000 FIRST
            LOG_INTACT 10001 THIRD
            ISOLATED_PEERS 10002 THIRD
            TIER_UPDATE 10170 FIFTH
            BUCKET_OWNER 10171 FIFTH
            TIER_MARK 10170 FIFTH
            MIRROR_EPOCH 10003 THIRD
            PROMOTION 10000 THIRD
            OWN_REQUEST 10100 SECOND
            WITNESS 10160 FIFTH
            CUT 10160 FIFTH
            RECORDED_LEADERS 10160 FIFTH
            SOLE_VOTER 10042 SECOND
            LINEAGE 10140 FOURTH
            CONTROLLER_STATUS 10141 FOURTH
            MOVED_VOTERS 10161 FIFTH
            VOTER_PROCESS 10163 FIFTH
            MARKER_BROKER_ID 10090 SECOND
            MARKER_BROKER_EPOCH 10091 SECOND
            MARKER_SEQUENCE 10092 SECOND
            MARKER_LEADER_EPOCH 10090 SECOND
            LAST_PRODUCER_EPOCH 10090 SECOND
            STATE_EPOCH 10120 THIRD
            EPOCH_HISTORY 10121 FOURTH
            LOST_TAIL 10000 FIRST
            SNAPSHOT 10070 SECOND
            RANGE_CHECK 10071 SECOND
            COMPARISON 10072 THIRD
            CLOSED_BYTES 10130 FOURTH
            FOLLOWER_MAY_RESTART 10130 FOURTH
            STRAYS 10075 FOURTH
            COMPACTION_MARK 10130 FOURTH
            COMPACTION_NOTICE 10130 FOURTH
            FETCHES_IN_FLIGHT 10150 FOURTH
            WAIT_TIME 10150 FOURTH
            READ_AHEAD 10150 FOURTH
            READ_POSITION 10150 FOURTH
            WAITING_COPIES 10076 FOURTH
            RESTORE 10140 FOURTH
            EXPECTED_END 10160 FIFTH
            ELECTION_TARGET 10080 SECOND
            FILTERED 10100 THIRD
            KNOWN_PARTITIONS 10220 SIXTH
            CHANGED_AT 10221 SIXTH
            SOFTWARE_VERSION 10200 THIRD
            PRINCIPAL 10201 THIRD
            """
                .lines()
                .toList());
  }

  @Test
  void namesKeepTheirSpelling() {
    assertThat(Arrays.stream(PrivateName.values()).map(PrivateName::text))
        .containsExactlyInAnyOrder(
            "tidemark.version",
            "tidemark.session.seconds",
            "tidemark.data.shards",
            "tidemark.inter.broker.listener.",
            "tidemark.spare.voter",
            "-read-points",
            "-compare",
            "tidemark-cli",
            "tidemark-link-",
            "tidemark.write.id");
  }

  @Test
  void theClientLibraryUsesTheSameNames() throws IOException {
    Path client = Path.of("../client/src/main/java/dev/tidemark/client");

    assertThat(Files.readString(client.resolve("ClientConfig.java")))
        .contains('"' + PrivateName.READ_POINTS_CLIENT.text() + '"');
    assertThat(Files.readString(client.resolve("TokenResolver.java")))
        .contains('"' + PrivateName.WRITE_ID_HEADER.text() + '"');
  }

  @Test
  void noTwoFieldsShareATagInOneStruct() {
    List<String> used = new ArrayList<>();
    for (PrivateField field : PrivateField.values()) {
      locations(field).forEach(location -> used.add(location + " " + field.tag));
    }

    assertThat(used).doesNotHaveDuplicates();
  }

  @Test
  void eachFieldIsInAFlexibleStructWhereKafkaDoesNotUseItsTag() {
    Map<String, Set<Integer>> kafka = new HashMap<>();
    for (ApiMessageType api : ApiMessageType.values()) {
      collectTags(api.name + "Request", api.requestSchemas(), kafka);
      collectTags(api.name + "Response", api.responseSchemas(), kafka);
    }
    collectTags("TransactionLogValue", TransactionLogValue.SCHEMAS, kafka);
    collectTags("OffsetCommitValue", OffsetCommitValue.SCHEMAS, kafka);
    collectTags("ConsumerGroupMetadataValue", ConsumerGroupMetadataValue.SCHEMAS, kafka);
    collectTags("StreamsGroupMetadataValue", StreamsGroupMetadataValue.SCHEMAS, kafka);
    collectTags("ShareGroupMetadataValue", ShareGroupMetadataValue.SCHEMAS, kafka);
    collectTags(
        "ShareGroupStatePartitionMetadataValue",
        ShareGroupStatePartitionMetadataValue.SCHEMAS,
        kafka);
    collectTags("ShareSnapshotValue", ShareSnapshotValue.SCHEMAS, kafka);
    collectTags("ShareUpdateValue", ShareUpdateValue.SCHEMAS, kafka);
    collectTags("LeaderChangeMessage", LeaderChangeMessage.SCHEMAS, kafka);

    assertThat(kafka.get("FetchResponse.responses.partitions")).contains(0, 1, 2);
    for (PrivateField field : PrivateField.values()) {
      locations(field)
          .forEach(location ->
              assertThat(kafka.get(location))
                  .as("Kafka's tags in %s, which has %s", location, field)
                  .isNotNull()
                  .doesNotContain(field.tag));
    }
  }

  @Test
  void fieldsAreWrittenInTagOrderWhateverOrderTheyWereAddedIn() {
    PartitionData data = new PartitionData();
    PrivateField.FINAL_END.putFlag(data);
    PrivateField.LOG_END_OFFSET.putLong(data, 258);
    PrivateField.EPOCH_VERIFIED.putFlag(data);

    byte[] bytes = MessageUtil.toVersionPrefixedBytes((short) 17, data);

    // The count, then each field's tag and size as varints, and its value.
    assertThat(HexFormat.of().formatHex(bytes))
        .endsWith("03" + "904e080000000000000102" + "b84e00" + "b94e00");
  }

  @Test
  void aFieldOfTheWrongSizeCountsAsAbsent() {
    EnvelopeRequestData struct = new EnvelopeRequestData();
    assertThat(PrivateField.OWN_REQUEST.entriesIn(struct).remaining()).isZero();

    PrivateField.OWN_REQUEST.put(struct, new byte[9]);

    assertThat(PrivateField.OWN_REQUEST.longIn(struct, -1)).isEqualTo(-1);
    assertThat(PrivateField.OWN_REQUEST.bufferIn(struct, 10)).isNull();
    assertThat(PrivateField.OWN_REQUEST.bufferIn(struct, 9)).isNotNull();
  }

  private static Stream<String> locations(PrivateField field) {
    return Arrays.stream(field.locations.split(" "));
  }

  /** Adds the tags of each struct that has a section of tagged fields in some version. */
  private static void collectTags(String path, Schema[] versions, Map<String, Set<Integer>> tags) {
    for (Schema schema : versions) {
      for (BoundField field : schema == null ? new BoundField[0] : schema.fields()) {
        if (field.def.type instanceof TaggedFields tagged) {
          tags.computeIfAbsent(path, any -> new HashSet<>()).addAll(tagged.fields().keySet());
        } else if (field.def.type.arrayElementType().orElse(null) instanceof Schema nested) {
          collectTags(path + "." + field.def.name, new Schema[] {nested}, tags);
        }
      }
    }
  }
}
