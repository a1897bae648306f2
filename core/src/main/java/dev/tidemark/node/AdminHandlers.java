package dev.tidemark.node;

import static org.apache.kafka.common.acl.AclOperation.ALTER;
import static org.apache.kafka.common.acl.AclOperation.DESCRIBE;

import dev.tidemark.api.SpaceForPartitions;
import dev.tidemark.api.access.ApiRule;
import dev.tidemark.api.admin.AclHandler;
import dev.tidemark.api.admin.AlterConfigsHandler;
import dev.tidemark.api.admin.AlterPartitionReassignmentsHandler;
import dev.tidemark.api.admin.CreatePartitionsHandler;
import dev.tidemark.api.admin.CreateTopicsHandler;
import dev.tidemark.api.admin.DeleteTopicsHandler;
import dev.tidemark.api.admin.ElectLeadersHandler;
import dev.tidemark.api.admin.ListPartitionReassignmentsHandler;
import dev.tidemark.api.admin.UpdateFeaturesHandler;
import dev.tidemark.controller.ControllerCalls;
import dev.tidemark.network.AccessRule;
import dev.tidemark.network.HandlerRegistry;
import dev.tidemark.network.RequestHandler;
import dev.tidemark.partition.OfflinePartitions;
import java.util.function.Supplier;
import java.util.function.UnaryOperator;
import org.apache.kafka.common.protocol.ApiKeys;
import org.apache.kafka.image.MetadataImage;

/** Registers the admin APIs that the controller decides, on client listeners and on the controller listener. */
final class AdminHandlers {
  private AdminHandlers() {}

  /**
 * Registers all of them except IncrementalAlterConfigs, which the broker handles in part itself.
 *
 * @param deciding wraps a handler so that its requests go to the active controller
 */
  static void register(
      HandlerRegistry registry,
      ControllerCalls controller,
      SpaceForPartitions room,
      OfflinePartitions partitions,
      Supplier<MetadataImage> metadata,
      UnaryOperator<RequestHandler> deciding) {
    AclHandler acls = new AclHandler(controller, metadata, registry.authorization() != null);
    registry
        .add(ApiKeys.DESCRIBE_ACLS, AccessRule.cluster(DESCRIBE), acls)
        .add(ApiKeys.CREATE_ACLS, AccessRule.cluster(ALTER), deciding.apply(acls))
        .add(ApiKeys.DELETE_ACLS, AccessRule.cluster(ALTER), deciding.apply(acls))
        .add(
            ApiKeys.CREATE_TOPICS,
            ApiRule.CREATE_TOPICS,
            deciding.apply(new CreateTopicsHandler(controller, room, partitions)))
        .add(
            ApiKeys.DELETE_TOPICS,
            ApiRule.DELETE_TOPICS,
            deciding.apply(new DeleteTopicsHandler(controller)))
        .add(
            ApiKeys.CREATE_PARTITIONS,
            ApiRule.CREATE_PARTITIONS,
            deciding.apply(new CreatePartitionsHandler(controller, room)))
        .add(
            ApiKeys.ELECT_LEADERS,
            AccessRule.cluster(ALTER),
            deciding.apply(new ElectLeadersHandler(controller)))
        .add(
            ApiKeys.ALTER_PARTITION_REASSIGNMENTS,
            AccessRule.cluster(ALTER),
            deciding.apply(new AlterPartitionReassignmentsHandler(controller)))
        .add(
            ApiKeys.LIST_PARTITION_REASSIGNMENTS,
            AccessRule.cluster(DESCRIBE),
            deciding.apply(new ListPartitionReassignmentsHandler(controller)))
        .add(
            ApiKeys.UPDATE_FEATURES,
            AccessRule.cluster(ALTER),
            deciding.apply(new UpdateFeaturesHandler(controller)))
        .add(
            ApiKeys.ALTER_CONFIGS,
            ApiRule.ALTER_CONFIGS,
            deciding.apply(new AlterConfigsHandler(controller)));
  }
}
