package dev.tidemark.api.cluster;

import dev.tidemark.network.HandlerRegistry;
import dev.tidemark.network.Request;
import dev.tidemark.network.RequestHandler;
import dev.tidemark.protocol.field.PrincipalField;
import dev.tidemark.protocol.field.SoftwareVersionField;
import java.util.function.Supplier;
import org.apache.kafka.common.errors.InvalidRequestException;
import org.apache.kafka.common.message.ApiVersionsRequestData;
import org.apache.kafka.common.message.ApiVersionsResponseData;
import org.apache.kafka.common.network.ClientInformation;
import org.apache.kafka.common.protocol.Errors;
import org.apache.kafka.common.requests.ApiVersionsRequest;

/** ApiVersions: the supported APIs and the cluster's features (KIP-35, KIP-511, KIP-584). */
public final class ApiVersionsHandler implements RequestHandler {
  private static final short FIRST_VERSION_WITH_SOFTWARE = 3;
  private static final short FIRST_VERSION_WITH_FEATURE_LEVEL_ZERO = 4;

  private final HandlerRegistry handlers;
  private final Supplier<ApiVersionsResponseData> features;
  private final String clusterId;
  private final int nodeId;

  /** {@code features} supplies a response with the supported and finalized features filled in. */
  public ApiVersionsHandler(
      HandlerRegistry handlers,
      Supplier<ApiVersionsResponseData> features,
      String clusterId,
      int nodeId) {
    this.clusterId = clusterId;
    this.nodeId = nodeId;
    this.handlers = handlers;
    this.features = features;
  }

  @Override
  public void handle(Request request) {
    if (request.unsupportedVersion()) {
      request.respond(
          new ApiVersionsResponseData()
              .setErrorCode(Errors.UNSUPPORTED_VERSION.code())
              .setApiKeys(handlers.advertised()));
      return;
    }
    if (!((ApiVersionsRequest) request.body()).isValid()) {
      request.fail(
          new InvalidRequestException(
              "the client's software name or version is invalid, or only one of ClusterId and NodeId is set"));
      return;
    }
    ApiVersionsRequestData data = request.data(ApiVersionsRequestData.class);
    if (data.clusterId() != null
        && !(data.clusterId().equals(clusterId) && data.nodeId() == nodeId)) {
      // KIP-1242: the client expects another node at this address.
      request.fail(Errors.REBOOTSTRAP_REQUIRED.exception());
      return;
    }
    if (request.version() >= FIRST_VERSION_WITH_SOFTWARE) {
      request.setClientSoftware(
          new ClientInformation(data.clientSoftwareName(), data.clientSoftwareVersion()));
    }
    ApiVersionsResponseData response = features.get().setApiKeys(handlers.advertised());
    if (request.version() < FIRST_VERSION_WITH_FEATURE_LEVEL_ZERO) {
      // Older clients fail to parse a range that starts at 0 (KAFKA-17011).
      response.supportedFeatures().removeIf(feature -> feature.minVersion() == 0);
    }
    SoftwareVersionField.respond(data, response);
    PrincipalField.respond(data, response, request.client().principal());
    request.respond(response);
  }
}
