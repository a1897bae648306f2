package dev.tidemark.node;

import static org.apache.kafka.common.acl.AclOperation.ALTER;
import static org.apache.kafka.common.acl.AclOperation.DESCRIBE;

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
import dev.tidemark.topic.SpaceForPartitions;
import java.util.function.Supplier;
import java.util.function.UnaryOperator;
import org.apache.kafka.common.protocol.ApiKeys;
import org.apache.kafka.image.MetadataImage;

/**
 * Registers the admin APIs whose requests the active controller handles. Both client listeners and
 * the controller listener serve them.
 */
final class AdminHandlers {
  private AdminHandlers() {}

  /**
   * Registers these APIs, except IncrementalAlterConfigs, part of which the broker handles itself.
   *
   * @param forwarding wraps a handler so that its requests go to the active controller
   */
  static void register(
      HandlerRegistry registry,
      ControllerCalls controller,
      SpaceForPartitions freeSpace,
      OfflinePartitions partitions,
      Supplier<MetadataImage> metadata,
      UnaryOperator<RequestHandler> forwarding) {
    AclHandler acls = new AclHandler(controller, metadata, registry.authorization() != null);
    registry
        .add(ApiKeys.DESCRIBE_ACLS, AccessRule.cluster(DESCRIBE), acls)
        .add(ApiKeys.CREATE_ACLS, AccessRule.cluster(ALTER), forwarding.apply(acls))
        .add(ApiKeys.DELETE_ACLS, AccessRule.cluster(ALTER), forwarding.apply(acls))
        .add(
            ApiKeys.CREATE_TOPICS,
            ApiRule.CREATE_TOPICS,
            forwarding.apply(new CreateTopicsHandler(controller, freeSpace, partitions)))
        .add(
            ApiKeys.DELETE_TOPICS,
            ApiRule.DELETE_TOPICS,
            forwarding.apply(new DeleteTopicsHandler(controller)))
        .add(
            ApiKeys.CREATE_PARTITIONS,
            ApiRule.CREATE_PARTITIONS,
            forwarding.apply(new CreatePartitionsHandler(controller, freeSpace)))
        .add(
            ApiKeys.ELECT_LEADERS,
            AccessRule.cluster(ALTER),
            forwarding.apply(new ElectLeadersHandler(controller)))
        .add(
            ApiKeys.ALTER_PARTITION_REASSIGNMENTS,
            AccessRule.cluster(ALTER),
            forwarding.apply(new AlterPartitionReassignmentsHandler(controller)))
        .add(
            ApiKeys.LIST_PARTITION_REASSIGNMENTS,
            AccessRule.cluster(DESCRIBE),
            forwarding.apply(new ListPartitionReassignmentsHandler(controller)))
        .add(
            ApiKeys.UPDATE_FEATURES,
            AccessRule.cluster(ALTER),
            forwarding.apply(new UpdateFeaturesHandler(controller)))
        .add(
            ApiKeys.ALTER_CONFIGS,
            ApiRule.ALTER_CONFIGS,
            forwarding.apply(new AlterConfigsHandler(controller)));
  }
}
