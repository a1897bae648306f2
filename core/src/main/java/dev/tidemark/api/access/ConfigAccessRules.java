package dev.tidemark.api.access;

import static org.apache.kafka.common.acl.AclOperation.ALTER_CONFIGS;
import static org.apache.kafka.common.acl.AclOperation.DESCRIBE_CONFIGS;

import dev.tidemark.acl.Permissions;
import dev.tidemark.metadata.BackupKeys;
import dev.tidemark.metadata.TidemarkTopicKeys;
import dev.tidemark.network.Request;
import java.util.stream.Stream;
import org.apache.kafka.common.acl.AclOperation;
import org.apache.kafka.common.config.ConfigResource;
import org.apache.kafka.common.message.AlterConfigsRequestData;
import org.apache.kafka.common.message.AlterConfigsResponseData;
import org.apache.kafka.common.message.DescribeConfigsRequestData;
import org.apache.kafka.common.message.DescribeConfigsResponseData;
import org.apache.kafka.common.message.DescribeConfigsResponseData.DescribeConfigsResult;
import org.apache.kafka.common.message.IncrementalAlterConfigsRequestData;
import org.apache.kafka.common.message.IncrementalAlterConfigsResponseData;
import org.apache.kafka.common.protocol.Errors;
import org.apache.kafka.common.resource.Resource;
import org.apache.kafka.common.resource.ResourceType;

/**
 * The access rules of the config APIs. Topic and group configs need a permission on that topic or
 * group; all other configs need one on the cluster.
 */
final class ConfigAccessRules {
  private ConfigAccessRules() {}

  static boolean describe(Request request, Permissions caller) {
    var resources = request.data(DescribeConfigsRequestData.class).resources();
    return new Filter<>(request, DescribeConfigsResponseData.class)
        .remove(
            resources,
            one -> check(caller, DESCRIBE_CONFIGS, one.resourceType(), one.resourceName()),
            (response, one, error) ->
                response.setResults(
                    Filter.plus(
                        response.results(),
                        new DescribeConfigsResult()
                            .setResourceType(one.resourceType())
                            .setResourceName(one.resourceName())
                            .setErrorCode(error.code())
                            .setErrorMessage(error.message()))))
        .admitIfAny(resources);
  }

  static boolean alter(Request request, Permissions caller) {
    var resources = request.data(AlterConfigsRequestData.class).resources();
    return new Filter<>(request, AlterConfigsResponseData.class)
        .remove(
            resources,
            one ->
                checkAlteration(
                    caller,
                    one.resourceType(),
                    one.resourceName(),
                    one.configs().stream().map(config -> config.name())),
            (response, one, error) ->
                response.setResponses(
                    Filter.plus(
                        response.responses(),
                        new AlterConfigsResponseData.AlterConfigsResourceResponse()
                            .setResourceType(one.resourceType())
                            .setResourceName(one.resourceName())
                            .setErrorCode(error.code())
                            .setErrorMessage(error.message()))))
        .admitIfAny(resources);
  }

  static boolean alterIncrementally(Request request, Permissions caller) {
    var resources = request.data(IncrementalAlterConfigsRequestData.class).resources();
    return new Filter<>(request, IncrementalAlterConfigsResponseData.class)
        .remove(
            resources,
            one ->
                recordsBackup(one) && caller.hasOnCluster(AclOperation.ALTER)
                    ? Errors.NONE
                    : checkAlteration(
                        caller,
                        one.resourceType(),
                        one.resourceName(),
                        one.configs().stream().map(config -> config.name())),
            (response, one, error) ->
                response.setResponses(
                    Filter.plus(
                        response.responses(),
                        new IncrementalAlterConfigsResponseData.AlterConfigsResourceResponse()
                            .setResourceType(one.resourceType())
                            .setResourceName(one.resourceName())
                            .setErrorCode(error.code())
                            .setErrorMessage(error.message()))))
        .admitIfAny(resources);
  }

  /** The permission for a backup's cut also suffices to record that backup. */
  private static boolean recordsBackup(
      IncrementalAlterConfigsRequestData.AlterConfigsResource resource) {
    return resource.resourceType() == ConfigResource.Type.BROKER.id()
        && resource.resourceName().isEmpty()
        && !resource.configs().isEmpty()
        && resource.configs().stream().allMatch(config -> BackupKeys.contains(config.name()));
  }

  private static Errors checkAlteration(
      Permissions caller, byte type, String name, Stream<String> keys) {
    Errors error = check(caller, ALTER_CONFIGS, type, name);
    return error == Errors.NONE
        ? checkGuarded(caller, keys.anyMatch(TidemarkTopicKeys::isGuarded))
        : error;
  }

  /** A right on one topic name must not be enough to direct a link or a restore. */
  static Errors checkGuarded(Permissions caller, boolean isGuarded) {
    return isGuarded
        ? caller.check(AclOperation.ALTER, ResourceType.CLUSTER, Resource.CLUSTER_NAME)
        : Errors.NONE;
  }

  private static Errors check(Permissions caller, AclOperation operation, byte type, String name) {
    return switch (ConfigResource.Type.forId(type)) {
      case TOPIC -> caller.check(operation, ResourceType.TOPIC, name);
      case GROUP -> caller.check(operation, ResourceType.GROUP, name);
      default -> caller.check(operation, ResourceType.CLUSTER, Resource.CLUSTER_NAME);
    };
  }
}
