package dev.tidemark.sim.fault;

import dev.tidemark.sim.ClusterNode;
import dev.tidemark.sim.SimulatedCluster;
import dev.tidemark.virtual.SentFrame;
import java.util.ArrayDeque;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.function.Predicate;
import java.util.stream.Collectors;
import org.apache.kafka.common.protocol.Errors;
import org.apache.kafka.common.requests.AbstractResponse;
import org.apache.kafka.common.requests.RequestHeader;

/**
 * Matches responses to clients that carry UNKNOWN_SERVER_ERROR after an injected exception. The
 * network closes the connection instead of delivering such a response, so the client treats the
 * outcome as unknown. Any internal error that a client does see is therefore a violation. Responses
 * to other nodes are delivered unchanged.
 */
public final class FailedRequests implements Predicate<SentFrame> {
  private final List<ClusterNode> nodes;
  private final Set<String> hosts;
  private final Map<Integer, ArrayDeque<SentFrame>> requestsByConnection = new HashMap<>();

  /** Install it before the clients start, since it must have seen a response's request. */
  public FailedRequests(SimulatedCluster cluster) {
    this.nodes = cluster.all();
    this.hosts = cluster.all().stream().map(ClusterNode::host).collect(Collectors.toSet());
  }

  @Override
  public boolean test(SentFrame frame) {
    if (!hosts.contains(frame.from())) {
      requestsByConnection.computeIfAbsent(frame.connection(), c -> new ArrayDeque<>()).add(frame);
      return false;
    }
    ArrayDeque<SentFrame> requests = requestsByConnection.get(frame.connection());
    // Responses come in request order, but a Produce with acks=0 gets no response.
    while (requests != null && !requests.isEmpty()) {
      SentFrame request = requests.remove();
      if (frame.isResponseTo(request)) {
        return EventExceptions.haveOccurred(nodes)
            && AbstractResponse.parseResponse(
                    frame.payload(), RequestHeader.parse(request.payload()))
                .errorCounts()
                .containsKey(Errors.UNKNOWN_SERVER_ERROR);
      }
    }
    return false;
  }
}
