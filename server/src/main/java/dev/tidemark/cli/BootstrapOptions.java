package dev.tidemark.cli;

import dev.tidemark.cli.survey.ClusterCalls;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.Properties;
import picocli.CommandLine.Option;

/** Which broker a client command talks to. */
final class BootstrapOptions {
  @Option(
      names = {"-b", "--bootstrap-server"},
      paramLabel = "HOST:PORT",
      description =
          "The broker, or several separated by commas. Default: the environment variable TIDEMARK_BOOTSTRAP_SERVER, or localhost:9092.")
  String servers = defaultServers();

  private static String defaultServers() {
    String variable = System.getenv("TIDEMARK_BOOTSTRAP_SERVER");
    return variable == null || variable.isBlank() ? "localhost:9092" : variable;
  }

  /**
   * Properties of a Kafka client that asks a few questions. It begins with the server that answered
   * as a broker does: another one may hang, and the client would wait half a minute for it.
   */
  Properties clientProperties() throws CommandFailure {
    return properties(requireBroker(false, true).toString());
  }

  /**
   * Those of a client that runs on, of all servers, with what the user gave besides, which wins.
   */
  Properties clientProperties(Properties given) throws CommandFailure {
    String protocol = given.getProperty("security.protocol", "PLAINTEXT").toUpperCase(Locale.ROOT);
    ServerAddress unused = requireBroker(protocol.endsWith("SSL"), protocol.equals("PLAINTEXT"));
    Properties properties = properties(servers.replaceAll("\\s", ""));
    properties.putAll(given);
    return properties;
  }

  /** Direct requests, beginning with the first server that responds. */
  ClusterCalls calls() throws CommandFailure {
    ServerAddress address = requireBroker(false, true);
    return new ClusterCalls(address.host(), address.port());
  }

  /** This option for a suggested command, so that it reaches the same cluster. */
  String asOption() {
    return servers.equals(defaultServers())
        ? ""
        : " --bootstrap-server " + CommandText.quote(servers);
  }

  private static Properties properties(String servers) {
    Properties properties = new Properties();
    properties.setProperty("bootstrap.servers", servers);
    properties.setProperty("client.id", "tidemark-cli");
    properties.setProperty("enable.metrics.push", "false");
    return properties;
  }

  /** The first that answers. */
  private ServerAddress requireBroker(boolean encrypted, boolean anonymous) throws CommandFailure {
    List<ServerAddress> addresses = new ArrayList<>();
    for (String server : servers.split(",", -1)) {
      addresses.add(ServerAddress.parse(server.strip()));
    }
    List<String> reasons = new ArrayList<>();
    for (ServerAddress address : addresses) {
      try {
        BrokerGreeting.exchange(address, encrypted, anonymous);
        return address;
      } catch (IOException e) {
        reasons.add(address + " (" + FailureText.of(e) + ")");
      }
    }
    throw CommandFailure.failed(
        "no broker answers at "
            + String.join(", nor at ", reasons)
            + "; start one with 'tidemark dev' or give --bootstrap-server");
  }
}
