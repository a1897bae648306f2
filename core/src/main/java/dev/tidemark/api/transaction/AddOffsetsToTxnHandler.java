package dev.tidemark.api.transaction;

import dev.tidemark.metadata.MetadataView;
import dev.tidemark.network.Request;
import dev.tidemark.network.RequestHandler;
import dev.tidemark.protocol.LegacyErrors;
import dev.tidemark.transaction.TransactionCoordinator;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.internals.Topic;
import org.apache.kafka.common.message.AddOffsetsToTxnRequestData;
import org.apache.kafka.common.message.AddOffsetsToTxnResponseData;
import org.apache.kafka.common.utils.Utils;
import org.apache.kafka.image.TopicImage;

/** AddOffsetsToTxn: adds a group's partition of {@code __consumer_offsets} to a transaction. */
public final class AddOffsetsToTxnHandler implements RequestHandler {
  private final TransactionCoordinator coordinator;
  private final MetadataView view;
  private final int configuredPartitions;

  /** {@code configuredPartitions} applies until the offsets topic exists. */
  public AddOffsetsToTxnHandler(
      TransactionCoordinator coordinator, MetadataView view, int configuredPartitions) {
    this.coordinator = coordinator;
    this.view = view;
    this.configuredPartitions = configuredPartitions;
  }

  @Override
  public void handle(Request request) {
    AddOffsetsToTxnRequestData data = request.data(AddOffsetsToTxnRequestData.class);
    TopicImage topic = view.image().topics().getTopic(Topic.GROUP_METADATA_TOPIC_NAME);
    int partitions = topic == null ? configuredPartitions : topic.partitions().size();
    coordinator.addOffsets(
        data,
        new TopicPartition(
            Topic.GROUP_METADATA_TOPIC_NAME, Utils.abs(data.groupId().hashCode()) % partitions),
        error ->
            request.respond(
                new AddOffsetsToTxnResponseData()
                    .setErrorCode(
                        LegacyErrors.forTransaction(error, request.api(), request.version())
                            .code())));
  }
}
