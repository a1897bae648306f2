package dev.tidemark.process;

import dev.tidemark.server.call.Caller;
import java.io.IOException;
import java.net.URI;
import java.util.List;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.locks.LockSupport;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.internals.Topic;
import org.apache.kafka.common.message.ApiVersionsRequestData;
import org.apache.kafka.common.message.ApiVersionsResponseData;
import org.apache.kafka.common.message.DescribeQuorumResponseData;
import org.apache.kafka.common.protocol.ApiMessage;
import org.apache.kafka.common.requests.DescribeQuorumRequest;

/**
 * Waits for brokers to apply the committed metadata. The controller acknowledges a change before
 * they have, and a client sends its next request to any of them.
 */
final class MetadataPropagation {
  private static final int REQUEST_TIMEOUT_MS = 1_000;
  private static final long MAX_WAIT_NS = TimeUnit.SECONDS.toNanos(10);
  private static final long POLL_INTERVAL_NS = TimeUnit.MILLISECONDS.toNanos(5);

  private MetadataPropagation() {}

  /** Asserts nothing: tests also call it without a quorum, and with nodes that are starting. */
  static void await(Caller caller, List<String> nodes) {
    List<String> serving = nodes.stream().filter(node -> appliedOffset(caller, node) >= 0).toList();
    if (serving.size() < 2) {
      return;
    }
    long committed = committedOffset(caller, serving.get(0));
    long deadlineNs = System.nanoTime() + MAX_WAIT_NS;
    for (String node : serving) {
      while (appliedOffset(caller, node) < committed && System.nanoTime() < deadlineNs) {
        LockSupport.parkNanos(POLL_INTERVAL_NS);
      }
    }
  }

  private static long appliedOffset(Caller caller, String node) {
    ApiVersionsRequestData request =
        new ApiVersionsRequestData().setClientSoftwareName("test").setClientSoftwareVersion("1");
    try {
      return ((ApiVersionsResponseData) call(caller, node, request, 3)).finalizedFeaturesEpoch();
    } catch (IOException e) {
      return -1;
    }
  }

  private static long committedOffset(Caller caller, String node) {
    TopicPartition metadata = Topic.CLUSTER_METADATA_TOPIC_PARTITION;
    try {
      DescribeQuorumResponseData response =
          (DescribeQuorumResponseData)
              call(caller, node, DescribeQuorumRequest.singletonRequest(metadata), 1);
      return response.topics().isEmpty()
          ? -1
          : response.topics().get(0).partitions().get(0).highWatermark() - 1;
    } catch (IOException e) {
      return -1;
    }
  }

  private static ApiMessage call(Caller caller, String node, ApiMessage request, int version)
      throws IOException {
    URI address = URI.create("//" + node);
    return caller.call(address.getHost(), address.getPort(), request, version, REQUEST_TIMEOUT_MS);
  }
}
