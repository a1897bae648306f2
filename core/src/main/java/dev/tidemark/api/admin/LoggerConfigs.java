package dev.tidemark.api.admin;

import dev.tidemark.env.LogLevels;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import org.apache.kafka.clients.admin.AlterConfigOp.OpType;
import org.apache.kafka.common.config.LogLevelConfig;
import org.apache.kafka.common.errors.ApiException;
import org.apache.kafka.common.errors.InvalidConfigurationException;
import org.apache.kafka.common.errors.InvalidRequestException;
import org.apache.kafka.common.message.DescribeConfigsResponseData.DescribeConfigsResourceResult;
import org.apache.kafka.common.message.IncrementalAlterConfigsRequestData.AlterConfigsResource;
import org.apache.kafka.common.message.IncrementalAlterConfigsRequestData.AlterableConfig;
import org.apache.kafka.common.message.IncrementalAlterConfigsResponseData.AlterConfigsResourceResponse;
import org.apache.kafka.common.protocol.Errors;
import org.apache.kafka.common.requests.DescribeConfigsResponse.ConfigSource;
import org.apache.kafka.common.requests.DescribeConfigsResponse.ConfigType;

/** Exposes this broker's logger levels as configs (KIP-412). Changes do not survive a restart. */
public final class LoggerConfigs {
  private final int nodeId;
  private final LogLevels levels;

  public LoggerConfigs(int nodeId, LogLevels levels) {
    this.nodeId = nodeId;
    this.levels = levels;
  }

  List<DescribeConfigsResourceResult> describe(String broker) {
    checkBroker(broker);
    List<DescribeConfigsResourceResult> all = new ArrayList<>();
    levels
        .levels()
        .forEach((logger, level) ->
            all.add(
                new DescribeConfigsResourceResult()
                    .setName(logger)
                    .setValue(level)
                    .setConfigSource(ConfigSource.DYNAMIC_BROKER_LOGGER_CONFIG.id())
                    .setConfigType(ConfigType.UNKNOWN.id())
                    .setDocumentation("")));
    return all;
  }

  /** Changes all of the levels or, if the result has an error, none. */
  AlterConfigsResourceResponse alter(AlterConfigsResource resource, boolean validateOnly) {
    AlterConfigsResourceResponse result =
        new AlterConfigsResourceResponse()
            .setResourceType(resource.resourceType())
            .setResourceName(resource.resourceName())
            .setErrorMessage(null);
    try {
      checkBroker(resource.resourceName());
      Map<String, String> known = levels.levels();
      Set<String> seen = new HashSet<>();
      for (AlterableConfig config : resource.configs()) {
        if (!seen.add(config.name())) {
          throw new InvalidRequestException("The request names " + config.name() + " twice.");
        }
        check(known, config);
      }
      if (!validateOnly) {
        resource.configs().forEach(this::apply);
      }
    } catch (ApiException e) {
      result.setErrorCode(Errors.forException(e).code()).setErrorMessage(e.getMessage());
    }
    return result;
  }

  private void checkBroker(String broker) {
    if (!broker.equals(Integer.toString(nodeId))) {
      throw new InvalidRequestException(
          "Cannot access the loggers of broker '%s' through broker %d; send the request to that broker."
              .formatted(broker, nodeId));
    }
  }

  private static void check(Map<String, String> known, AlterableConfig config) {
    String logger = config.name();
    OpType operation = OpType.forId(config.configOperation());
    if (operation == OpType.SET) {
      if (config.value() == null) {
        throw new InvalidRequestException("The log level must not be null for " + logger + ".");
      }
      if (!known.containsKey(logger)) {
        throw new InvalidConfigurationException("There is no logger " + logger + ".");
      }
      if (!LogLevelConfig.VALID_LOG_LEVELS.contains(config.value())) {
        throw new InvalidConfigurationException(
            "%s is not a valid log level for %s; use one of %s."
                .formatted(
                    config.value(), logger, String.join(", ", LogLevelConfig.VALID_LOG_LEVELS)));
      }
    } else if (operation == OpType.DELETE) {
      if (!known.containsKey(logger)) {
        throw new InvalidConfigurationException("There is no logger " + logger + ".");
      }
      if (logger.equals(LogLevels.ROOT)) {
        throw new InvalidRequestException("The level of " + logger + " cannot be deleted.");
      }
    } else {
      throw new InvalidRequestException(
          "The level of %s supports only the SET and DELETE operations.".formatted(logger));
    }
  }

  private void apply(AlterableConfig config) {
    if (OpType.forId(config.configOperation()) == OpType.DELETE) {
      levels.unset(config.name());
    } else {
      levels.set(config.name(), config.value());
    }
  }
}
