package dev.tidemark.cli.dev;

import dev.tidemark.cli.node.RunningNodes;
import dev.tidemark.config.SupportedConfigs;
import java.io.IOException;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.util.List;
import java.util.Map;
import java.util.stream.IntStream;

/** Chooses and prints the HTTP addresses of a development cluster. */
public final class DevHttp {
  /** Not 8081, where the user's own registry may start later. */
  public static final int DEFAULT_REGISTRY_PORT = 9481;

  static final int DEFAULT_PORT = 9404;

  private DevHttp() {}

  /**
   * Returns the first broker's HTTP port, or 0 for any free port. If a default port is in use, this
   * returns 0, so that startup does not fail.
   */
  static int firstPort(DevOptions options) {
    if (options.httpPort() != null) {
      return options.httpPort();
    }
    return options.port() == DevOptions.DEFAULT_PORT
            && IntStream.range(DEFAULT_PORT, DEFAULT_PORT + options.brokers())
                .allMatch(DevHttp::isFree)
        ? DEFAULT_PORT
        : 0;
  }

  /** Turns a broker's schema registry on. The first broker's has the port that is printed. */
  static Map<String, String> registryConfigs(DevOptions options, int nodeId) {
    int port = 0;
    if (nodeId == 1 && options.registryPort() != null) {
      port = options.registryPort();
    } else if (nodeId == 1
        && options.port() == DevOptions.DEFAULT_PORT
        && isFree(DEFAULT_REGISTRY_PORT)) {
      port = DEFAULT_REGISTRY_PORT;
    }
    return Map.of(SupportedConfigs.TIDEMARK_SCHEMAS_LISTENER.name(), DevRun.HOST + ":" + port);
  }

  private static boolean isFree(int port) {
    try (ServerSocket socket = new ServerSocket(port, 1, InetAddress.getLoopbackAddress())) {
      return socket.isBound();
    } catch (IOException e) {
      return false;
    }
  }

  /** Enables the dashboard's controls on the first broker, and prints the addresses. */
  static void announce(RunningNodes nodes, DevSecurity security) {
    DevActions actions = new DevActions(nodes, security.adminConfigs());
    nodes.all().get(0).enable(actions);
    List<String> urls =
        nodes.all().stream().map(broker -> "http://localhost:" + broker.httpPort()).toList();
    System.out.println(
        "  curl "
            + security.curlOptions()
            + " -d 'Hello, HTTP' "
            + urls.get(0)
            + "/v1/topics/greetings/partitions/0/records");
    System.out.println("HTTP API:  " + String.join(" ", urls));
    System.out.println("Dashboard: " + urls.get(0) + "/dashboard/#token=" + actions.token());
    System.out.println("Schemas:   http://localhost:" + nodes.all().get(0).schemasPort());
    security.announce();
  }
}
