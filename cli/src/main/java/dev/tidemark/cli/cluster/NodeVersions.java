package dev.tidemark.cli.cluster;

import dev.tidemark.protocol.field.SoftwareVersionField;
import dev.tidemark.server.call.Caller;
import dev.tidemark.server.survey.ClusterCalls;
import java.io.IOException;
import java.util.Collection;
import java.util.HashMap;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.stream.Stream;
import org.apache.kafka.common.Node;
import org.apache.kafka.common.message.ApiVersionsRequestData;
import org.apache.kafka.common.message.ApiVersionsResponseData;

/** Finds the release that each node runs. All nodes are queried in parallel, within one timeout. */
public final class NodeVersions {
  /** Shown for a node that is down, is frozen, or has no listener that this command can use. */
  private static final String UNREACHABLE = "unreachable";

  /**
   * Shown for a Tidemark node that reports no version. Both releases that predate the version field
   * have this number.
   */
  private static final String UNREPORTED_VERSION = "0.1.0";

  private static final String NOT_TIDEMARK = "unknown";
  private static final int TIMEOUT_MS = 2_000;

  /**
   * The first ApiVersions version whose response lists features with a minimum level of 0, such as
   * tidemark.version.
   */
  private static final int REQUEST_VERSION = 4;

  private final Map<Integer, CompletableFuture<String>> versions = new HashMap<>();

  /**
   * Starts the requests. A node's controller listener is used only if the node is not a broker.
   *
   * @param controllers the controller listeners
   */
  public NodeVersions(Caller caller, Collection<Node> brokers, Collection<Node> controllers) {
    for (Node node : Stream.concat(brokers.stream(), controllers.stream()).toList()) {
      versions.computeIfAbsent(
          node.id(),
          id ->
              ClusterCalls.async(() -> fetch(caller, node))
                  .exceptionally(failure -> UNREACHABLE)
                  .completeOnTimeout(UNREACHABLE, TIMEOUT_MS, TimeUnit.MILLISECONDS));
    }
  }

  private static String fetch(Caller caller, Node node) throws IOException {
    var request =
        new ApiVersionsRequestData()
            .setClientSoftwareName("tidemark-cli")
            .setClientSoftwareVersion(SoftwareVersionField.CURRENT);
    SoftwareVersionField.request(request);
    var response =
        (ApiVersionsResponseData)
            caller.call(node.host(), node.port(), request, REQUEST_VERSION, TIMEOUT_MS);
    String version = SoftwareVersionField.get(response);
    if (version != null) {
      return version;
    }
    return response.supportedFeatures().find("tidemark.version") == null
        ? NOT_TIDEMARK
        : UNREPORTED_VERSION;
  }

  /** Waits for the node's version, or returns "unreachable" or "unknown". */
  public String of(int nodeId) {
    CompletableFuture<String> version = versions.get(nodeId);
    return version == null ? UNREACHABLE : version.join();
  }
}
