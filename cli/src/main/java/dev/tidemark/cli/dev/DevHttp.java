package dev.tidemark.cli.dev;

import dev.tidemark.cli.node.RunningNodes;
import java.io.IOException;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.util.List;
import java.util.stream.IntStream;

/** Chooses and prints the HTTP addresses of a development cluster. */
final class DevHttp {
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
    security.announce();
  }
}
