package dev.tidemark.node;

import dev.tidemark.api.SpaceForPartitions;
import dev.tidemark.api.admin.AlterConfigsHandler;
import dev.tidemark.api.admin.AlterPartitionReassignmentsHandler;
import dev.tidemark.api.admin.CreatePartitionsHandler;
import dev.tidemark.api.admin.CreateTopicsHandler;
import dev.tidemark.api.admin.DeleteTopicsHandler;
import dev.tidemark.api.admin.ElectLeadersHandler;
import dev.tidemark.api.admin.ListPartitionReassignmentsHandler;
import dev.tidemark.api.admin.UpdateFeaturesHandler;
import dev.tidemark.controller.ControllerCalls;
import dev.tidemark.network.HandlerRegistry;
import dev.tidemark.network.RequestHandler;
import dev.tidemark.partition.OfflinePartitions;
import java.util.function.UnaryOperator;
import org.apache.kafka.common.protocol.ApiKeys;

/**
 * What administrators ask of the controller, on a listener for clients and on that of controllers.
 */
final class AdminHandlers {
  private AdminHandlers() {}

  /**
   * Registers them all but IncrementalAlterConfigs, a part of which is the broker's own.
   *
   * @param deciding has what the controller decides answered by the active one
   */
  static void register(
      HandlerRegistry registry,
      ControllerCalls controller,
      SpaceForPartitions room,
      OfflinePartitions partitions,
      UnaryOperator<RequestHandler> deciding) {
    registry
        .add(
            ApiKeys.CREATE_TOPICS,
            deciding.apply(new CreateTopicsHandler(controller, room, partitions)))
        .add(ApiKeys.DELETE_TOPICS, deciding.apply(new DeleteTopicsHandler(controller)))
        .add(
            ApiKeys.CREATE_PARTITIONS,
            deciding.apply(new CreatePartitionsHandler(controller, room)))
        .add(ApiKeys.ELECT_LEADERS, deciding.apply(new ElectLeadersHandler(controller)))
        .add(
            ApiKeys.ALTER_PARTITION_REASSIGNMENTS,
            deciding.apply(new AlterPartitionReassignmentsHandler(controller)))
        .add(
            ApiKeys.LIST_PARTITION_REASSIGNMENTS,
            deciding.apply(new ListPartitionReassignmentsHandler(controller)))
        .add(ApiKeys.UPDATE_FEATURES, deciding.apply(new UpdateFeaturesHandler(controller)))
        .add(ApiKeys.ALTER_CONFIGS, deciding.apply(new AlterConfigsHandler(controller)));
  }
}
