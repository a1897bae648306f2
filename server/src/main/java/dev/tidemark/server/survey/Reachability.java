package dev.tidemark.server.survey;

import java.io.IOException;
import java.net.SocketTimeoutException;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import org.apache.kafka.common.Node;
import org.apache.kafka.common.errors.UnsupportedVersionException;
import org.apache.kafka.common.internals.Topic;
import org.apache.kafka.common.message.ApiVersionsRequestData;
import org.apache.kafka.common.message.DescribeQuorumResponseData;
import org.apache.kafka.common.protocol.Errors;
import org.apache.kafka.common.requests.DescribeQuorumRequest;

/**
 * A quick look at who responds, to explain why a command waits.
 *
 * @param silent the unfenced brokers that did not respond in time, in ascending order
 */
public record Reachability(List<Integer> silent, boolean hasController) {
  /** A healthy node responds in milliseconds. */
  public static final int TIMEOUT_MS = 1_000;

  /** Asks all brokers and the active controller in parallel. Needs no permission. */
  public static Reachability probe(ClusterCalls calls) throws IOException {
    List<Node> brokers = calls.brokers();
    CompletableFuture<Boolean> controller =
        ClusterCalls.async(() -> hasController(calls, TIMEOUT_MS));
    return new Reachability(silent(calls, brokers), controller.join());
  }

  /** Returns those unfenced brokers that do not respond. */
  public static List<Integer> silent(ClusterCalls calls, List<Node> brokers) {
    Map<Integer, CompletableFuture<Boolean>> responds = new TreeMap<>();
    for (Node node : brokers) {
      if (!node.isFenced()) {
        responds.put(
            node.id(),
            ClusterCalls.async(() ->
                    calls
                        .caller()
                        .call(
                            node.host(), node.port(), new ApiVersionsRequestData(), 0, TIMEOUT_MS))
                .handle((response, failure) -> failure == null));
      }
    }
    responds.values().removeIf(CompletableFuture::join);
    return List.copyOf(responds.keySet());
  }

  /**
   * Returns false only after a timeout, since DescribeQuorum may be unsupported or denied although
   * a controller is active.
   */
  public static boolean hasController(ClusterCalls calls, int timeoutMs) {
    try {
      var request = DescribeQuorumRequest.singletonRequest(Topic.CLUSTER_METADATA_TOPIC_PARTITION);
      var response = (DescribeQuorumResponseData) calls.call(calls.preferred(), request, timeoutMs);
      return response.errorCode() != Errors.REQUEST_TIMED_OUT.code();
    } catch (IOException | UnsupportedVersionException e) {
      return !(e instanceof SocketTimeoutException);
    }
  }
}
