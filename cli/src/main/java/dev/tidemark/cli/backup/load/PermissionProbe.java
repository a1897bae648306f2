package dev.tidemark.cli.backup.load;

import dev.tidemark.cli.backup.transfer.ClusterAccess;
import dev.tidemark.cli.backup.transfer.ClusterException;
import dev.tidemark.cli.backup.transfer.Leaders;
import dev.tidemark.cli.common.FailureText;
import dev.tidemark.protocol.field.RestoreField;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.util.List;
import java.util.Set;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.errors.GroupAuthorizationException;
import org.apache.kafka.common.errors.TopicAuthorizationException;
import org.apache.kafka.common.message.DeleteRecordsRequestData;
import org.apache.kafka.common.message.DeleteRecordsRequestData.DeleteRecordsPartition;
import org.apache.kafka.common.message.DeleteRecordsRequestData.DeleteRecordsTopic;
import org.apache.kafka.common.message.DeleteRecordsResponseData;
import org.apache.kafka.common.message.OffsetCommitRequestData;
import org.apache.kafka.common.message.OffsetCommitRequestData.OffsetCommitRequestPartition;
import org.apache.kafka.common.message.OffsetCommitRequestData.OffsetCommitRequestTopic;
import org.apache.kafka.common.message.OffsetCommitResponseData;
import org.apache.kafka.common.message.ProduceResponseData;
import org.apache.kafka.common.protocol.ApiMessage;
import org.apache.kafka.common.protocol.Errors;

/**
 * Finds out whether a restore's requests will be denied, by sending them for a partition that
 * cannot exist. A broker authorizes a request before it looks for the partition. Its list of
 * authorized operations would not do, since it has none for a topic or group that does not exist.
 */
record PermissionProbe(ClusterAccess cluster, Leaders leaders) {
  private static final int NO_PARTITION = Integer.MAX_VALUE;
  private static final int DELETE_RECORDS_VERSION = 2;

  /** The last that names topics. */
  private static final int OFFSET_COMMIT_VERSION = 9;

  /** Write on the topic and Alter on the cluster, and Delete if a log start offset must be set. */
  void checkLoad(RestoredTopic topic) throws ClusterException, InterruptedException {
    var partition = new TopicPartition(topic.name(), NO_PARTITION);
    var produce = RestoreField.request(topic.restoreId(), partition, ByteBuffer.allocate(0), 0);
    var written = (ProduceResponseData) send(produce, RestoreField.VERSION);
    for (var result : written.responses().iterator().next().partitionResponses()) {
      require("write to " + topic.name(), result.errorCode(), topic.name(), "");
    }
    if (topic.saved().partitions().stream().anyMatch(one -> one.startOffset() > 0)) {
      var delete = new DeleteRecordsRequestData();
      var start = new DeleteRecordsPartition().setPartitionIndex(NO_PARTITION).setOffset(0);
      delete
          .topics()
          .add(new DeleteRecordsTopic().setName(topic.name()).setPartitions(List.of(start)));
      var deleted = (DeleteRecordsResponseData) send(delete, DELETE_RECORDS_VERSION);
      for (var result : deleted.topics().iterator().next().partitions()) {
        require("set the log start offsets", result.errorCode(), topic.name(), "");
      }
    }
  }

  /** Read on the group and on the topics. */
  void checkOffsets(String group, Set<String> topics)
      throws ClusterException, InterruptedException {
    var commit = new OffsetCommitRequestData().setGroupId(group);
    for (String topic : topics) {
      var partition = new OffsetCommitRequestPartition().setPartitionIndex(NO_PARTITION);
      commit
          .topics()
          .add(new OffsetCommitRequestTopic().setName(topic).setPartitions(List.of(partition)));
    }
    for (var topic : ((OffsetCommitResponseData) send(commit, OFFSET_COMMIT_VERSION)).topics()) {
      require(
          "set the offsets of " + group,
          topic.partitions().get(0).errorCode(),
          topic.name(),
          group);
    }
  }

  private ApiMessage send(ApiMessage request, int version)
      throws ClusterException, InterruptedException {
    return cluster.retries.call(
        "check the permissions",
        () -> {
          try {
            return leaders.call(cluster.calls.preferred(), request, version);
          } catch (IOException e) {
            var _ = cluster.calls.brokers(); // prefers one that responds
            throw e;
          }
        });
  }

  private static void require(String action, short errorCode, String topic, String group)
      throws ClusterException {
    Errors error = Errors.forCode(errorCode);
    Throwable denial =
        switch (error) {
          case TOPIC_AUTHORIZATION_FAILED -> new TopicAuthorizationException(Set.of(topic));
          case GROUP_AUTHORIZATION_FAILED -> GroupAuthorizationException.forGroupId(group);
          case CLUSTER_AUTHORIZATION_FAILED -> error.exception();
          default -> null;
        };
    if (denial != null) {
      throw new ClusterException("cannot " + action + ": " + FailureText.clause(denial), denial);
    }
  }
}
