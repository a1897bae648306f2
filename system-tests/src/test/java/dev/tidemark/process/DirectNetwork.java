package dev.tidemark.process;

import dev.tidemark.testing.FreePorts;
import java.io.IOException;
import java.util.List;
import java.util.Map;

/** Connects all nodes directly on 127.0.0.1, each with one listener for clients and brokers. */
final class DirectNetwork implements NodeNetwork {
  private static final String HOST = "127.0.0.1:";

  private final int count;
  private final List<Integer> ports;

  DirectNetwork(int count) throws IOException {
    this(FreePorts.take(2 * count));
  }

  /** {@code ports} lists the brokers' ports, then the controllers'. */
  DirectNetwork(List<Integer> ports) {
    this.count = ports.size() / 2;
    this.ports = ports;
  }

  @Override
  public String properties(int id) {
    return """
    listeners=PLAINTEXT://%s,CONTROLLER://%s
    controller.quorum.bootstrap.servers=%s
    """
        .formatted(clients(id), controller(id), controllers(count));
  }

  @Override
  public Map<String, String> environment(int id) {
    return Map.of();
  }

  @Override
  public String controller(int id) {
    return HOST + ports.get(count + id - 1);
  }

  @Override
  public String clients(int id) {
    return HOST + ports.get(id - 1);
  }

  @Override
  public void starting(int id) {}

  @Override
  public void ended(int id) {}

  @Override
  public void close() {}
}
