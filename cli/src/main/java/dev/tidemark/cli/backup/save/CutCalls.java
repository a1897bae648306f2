package dev.tidemark.cli.backup.save;

import static java.util.Objects.requireNonNull;

import dev.tidemark.cli.backup.transfer.ClusterAccess;
import dev.tidemark.cli.backup.transfer.Leaders;
import dev.tidemark.cut.CutField;
import dev.tidemark.cut.CutRequest;
import dev.tidemark.cut.CutResult;
import java.io.IOException;
import java.util.List;
import org.apache.kafka.common.Node;
import org.jspecify.annotations.Nullable;

/** Asks a broker to coordinate the steps of a cut. */
final class CutCalls implements AutoCloseable {
  private final ClusterAccess cluster;
  private final Leaders connections;
  private @Nullable Node coordinator;
  private int turn;

  CutCalls(ClusterAccess cluster) {
    this.cluster = cluster;
    this.connections = cluster.newLeaders();
  }

  /** Moves on to the next broker, in case the last one is cut off from the others. */
  void chooseBroker() throws IOException {
    List<Node> brokers = cluster.calls.brokers().stream().filter(one -> !one.isFenced()).toList();
    if (brokers.isEmpty()) {
      throw new IOException("all brokers are fenced");
    }
    coordinator = brokers.get(turn++ % brokers.size());
  }

  CutResult call(CutRequest request) throws IOException {
    return CutField.resultIn(
        connections.call(requireNonNull(coordinator), CutField.request(request), CutField.VERSION));
  }

  @Override
  public void close() {
    connections.close();
  }
}
