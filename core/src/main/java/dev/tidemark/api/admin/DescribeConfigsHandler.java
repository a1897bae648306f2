package dev.tidemark.api.admin;

import dev.tidemark.network.Request;
import dev.tidemark.network.RequestHandler;
import dev.tidemark.protocol.ErrorText;
import java.util.List;
import java.util.Set;
import java.util.TreeSet;
import org.apache.kafka.common.config.ConfigResource;
import org.apache.kafka.common.errors.ApiException;
import org.apache.kafka.common.message.DescribeConfigsRequestData;
import org.apache.kafka.common.message.DescribeConfigsRequestData.DescribeConfigsResource;
import org.apache.kafka.common.message.DescribeConfigsResponseData;
import org.apache.kafka.common.message.DescribeConfigsResponseData.DescribeConfigsResourceResult;
import org.apache.kafka.common.message.DescribeConfigsResponseData.DescribeConfigsResult;
import org.apache.kafka.common.protocol.Errors;
import org.apache.kafka.common.protocol.ObjectSerializationCache;

/** DescribeConfigs: the keys of a resource with their values, sources and defaults. */
public final class DescribeConfigsHandler implements RequestHandler {
  /**
   * Any group name, even an unknown one, returns all group configs, so a few bytes of request can
   * yield kilobytes of response.
   */
  private static final long MAX_RESPONSE_BYTES = 32 << 20;

  private static final String TOO_LARGE =
      "The configs exceed " + MAX_RESPONSE_BYTES + " bytes; send several requests.";

  /**
   * A resource other than a topic counts as at least this many response bytes, since all its
   * configs are built even if few are requested.
   */
  private static final int MIN_BYTES_BESIDES_TOPICS = 4_096;

  private final ConfigDescriptions descriptions;

  public DescribeConfigsHandler(ConfigDescriptions descriptions) {
    this.descriptions = descriptions;
  }

  @Override
  public void handle(Request request) {
    DescribeConfigsRequestData data = request.data(DescribeConfigsRequestData.class);
    DescribeConfigsResponseData response = new DescribeConfigsResponseData();
    for (DescribeConfigsResource resource : data.resources()) {
      DescribeConfigsResult result =
          request.spend(0) <= MAX_RESPONSE_BYTES
              ? describe(data, resource)
              : resultFor(resource)
                  .setErrorCode(Errors.POLICY_VIOLATION.code())
                  .setErrorMessage(TOO_LARGE);
      boolean isTopic = resource.resourceType() == ConfigResource.Type.TOPIC.id();
      request.spend(
          Math.max(
              isTopic ? 0 : MIN_BYTES_BESIDES_TOPICS,
              result.size(new ObjectSerializationCache(), request.version())));
      response.results().add(result);
    }
    request.respond(response);
  }

  private static DescribeConfigsResult resultFor(DescribeConfigsResource resource) {
    return new DescribeConfigsResult()
        .setResourceType(resource.resourceType())
        .setResourceName(resource.resourceName());
  }

  DescribeConfigsResult describe(
      DescribeConfigsRequestData data, DescribeConfigsResource resource) {
    DescribeConfigsResult result = resultFor(resource);
    try {
      List<DescribeConfigsResourceResult> configs =
          descriptions.describe(
              new ConfigResource(
                  ConfigResource.Type.forId(resource.resourceType()), resource.resourceName()),
              new ConfigDescriptions.Detail(data.includeSynonyms(), data.includeDocumentation()));
      // As in Kafka, a null list and an empty list both mean all keys.
      if (resource.configurationKeys() != null && !resource.configurationKeys().isEmpty()) {
        Set<String> requested = new TreeSet<>(resource.configurationKeys());
        configs = configs.stream().filter(config -> requested.contains(config.name())).toList();
      }
      return result.setConfigs(configs);
    } catch (ApiException e) {
      return result
          .setErrorCode(Errors.forException(e).code())
          .setErrorMessage(ErrorText.shorten(String.valueOf(e.getMessage())));
    }
  }
}
