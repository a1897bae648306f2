package dev.tidemark.controller.broker;

import static java.nio.charset.StandardCharsets.UTF_8;

import dev.tidemark.controller.config.TierConfigRules;
import dev.tidemark.controller.decision.Decision;
import dev.tidemark.metadata.ClusterFeatures;
import dev.tidemark.metadata.RejectedException;
import dev.tidemark.metadata.TierMark;
import dev.tidemark.metadata.TierMarks;
import dev.tidemark.protocol.field.PrivateField;
import java.util.ArrayList;
import java.util.List;
import org.apache.kafka.common.Uuid;
import org.apache.kafka.common.config.ConfigResource;
import org.apache.kafka.common.config.TopicConfig;
import org.apache.kafka.common.message.AlterPartitionRequestData;
import org.apache.kafka.common.message.AlterPartitionResponseData;
import org.apache.kafka.common.protocol.Errors;
import org.apache.kafka.image.MetadataImage;
import org.apache.kafka.image.TopicImage;
import org.apache.kafka.metadata.PartitionRegistration;
import org.apache.kafka.server.common.ApiMessageAndVersion;

/**
 * Decides an AlterPartition request that changes the state of tiered storage. A leader replaces a
 * mark by compare-and-set on its leader epoch and the mark's version, so every later leader starts
 * with the last mark of its predecessors. Each partition succeeds or fails independently.
 */
public final class TierAlteration {
  /** Keeps the records of one decision well within a batch. */
  private static final int MAX_REMOVED_MARKS = 10_000;

  private TierAlteration() {}

  public static boolean isRequested(AlterPartitionRequestData request) {
    return PrivateField.TIER_UPDATE.isIn(request);
  }

  public static Decision<AlterPartitionResponseData> decide(
      MetadataImage image, AlterPartitionRequestData request) {
    HeartbeatDecision.checkBrokerEpoch(image, request.brokerId(), request.brokerEpoch());
    ClusterFeatures.requireLevelOf(image, TopicConfig.REMOTE_LOG_STORAGE_ENABLE_CONFIG);
    List<ApiMessageAndVersion> records = new ArrayList<>(ownerRecords(image, request));
    for (Uuid swept : PrivateField.TIER_UPDATE.uuidsIn(request)) {
      if (image.topics().getTopic(swept) == null) {
        TierMarks.of(image, swept).keySet().stream()
            .limit(Math.max(0, MAX_REMOVED_MARKS - records.size()))
            .forEach(partition -> records.add(TierMarks.record(swept, partition, null)));
      }
    }
    AlterPartitionResponseData response = new AlterPartitionResponseData();
    for (AlterPartitionRequestData.TopicData topic : request.topics()) {
      var result = new AlterPartitionResponseData.TopicData().setTopicId(topic.topicId());
      for (AlterPartitionRequestData.PartitionData partition : topic.partitions()) {
        TierMark mark = markIn(partition);
        Errors error = check(image, request.brokerId(), topic.topicId(), partition, mark);
        if (error == Errors.NONE) {
          records.add(TierMarks.record(topic.topicId(), partition.partitionIndex(), mark));
        }
        result
            .partitions()
            .add(
                new AlterPartitionResponseData.PartitionData()
                    .setPartitionIndex(partition.partitionIndex())
                    .setErrorCode(error.code()));
      }
      response.topics().add(result);
    }
    return new Decision<>(records, response);
  }

  private static List<ApiMessageAndVersion> ownerRecords(
      MetadataImage image, AlterPartitionRequestData request) {
    byte[] field = PrivateField.BUCKET_OWNER.bytesIn(request);
    if (field == null) {
      return List.of();
    }
    String[] lines = new String(field, UTF_8).split("\n", 5);
    TierMarks.Owner current = TierMarks.owner(image);
    if (lines.length != 5
        || !lines[0].equals(current.token())
        || !lines[1].equals(current.lastClaim())) {
      throw new RejectedException(Errors.INVALID_UPDATE_VERSION, "The bucket's owner has changed.");
    }
    return TierMarks.records(new TierMarks.Owner(lines[2], lines[3], lines[4]));
  }

  private static TierMark markIn(AlterPartitionRequestData.PartitionData partition) {
    try {
      return TierMark.parse(UTF_8.decode(PrivateField.TIER_MARK.entriesIn(partition)).toString());
    } catch (IllegalArgumentException e) {
      throw new RejectedException(Errors.INVALID_REQUEST, "A partition has no valid mark.");
    }
  }

  private static Errors check(
      MetadataImage image,
      int brokerId,
      Uuid topicId,
      AlterPartitionRequestData.PartitionData requested,
      TierMark mark) {
    TopicImage topic = image.topics().getTopic(topicId);
    PartitionRegistration state =
        topic == null ? null : topic.partitions().get(requested.partitionIndex());
    if (topic == null || state == null) {
      return Errors.UNKNOWN_TOPIC_ID;
    }
    if (state.leader != brokerId || state.leaderEpoch != requested.leaderEpoch()) {
      return Errors.FENCED_LEADER_EPOCH;
    }
    TierMark current = TierMarks.of(image, topicId, requested.partitionIndex());
    var resource = new ConfigResource(ConfigResource.Type.TOPIC, topic.name());
    if (mark.version() != current.version() + 1
        || !TierConfigRules.isEnabledIn(image.configs().configMapForResource(resource))) {
      return Errors.INVALID_UPDATE_VERSION;
    }
    // Objects are deleted by these two, so neither may ever go back.
    boolean goesBack =
        mark.generation() < current.generation()
            || (mark.generation() == current.generation()
                && mark.startOffset() < current.startOffset());
    return goesBack ? Errors.INVALID_REQUEST : Errors.NONE;
  }
}
