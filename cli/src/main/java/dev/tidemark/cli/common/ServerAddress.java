package dev.tidemark.cli.common;

/**
 * The address of a bootstrap server.
 *
 * @param host a name or an IP address, without IPv6 brackets
 * @param port from 1 to 65535
 */
record ServerAddress(String host, int port) {
  private static final int MAX_PORT = 65_535;

  /**
   * Parses HOST:PORT, including {@code [::1]:9092}. Ignores a protocol prefix, as Kafka's tools do.
   */
  static ServerAddress parse(String address) throws CommandException {
    String text = address.replaceFirst("^[\\w.-]+://", "");
    int colon = text.lastIndexOf(':');
    boolean isBareIpv6 = colon >= 0 && text.indexOf(':') < colon && !text.startsWith("[");
    if (colon < 0 || isBareIpv6 || text.endsWith("]")) {
      throw invalid(text, "has no port");
    }
    String host = text.substring(0, colon).replaceAll("^\\[|]$", "");
    if (host.isEmpty()) {
      throw invalid(text, "has no host");
    }
    String port = text.substring(colon + 1);
    if (!port.matches("\\d{1,5}") || number(port) < 1 || number(port) > MAX_PORT) {
      throw invalid(text, "has no port from 1 to " + MAX_PORT);
    }
    return new ServerAddress(host, number(port));
  }

  private static int number(String digits) {
    return Integer.parseInt(digits);
  }

  private static CommandException invalid(String text, String problem) {
    return CommandException.usage(
        "--bootstrap-server '" + text + "' " + problem + "; give HOST:PORT, e.g. localhost:9092");
  }

  @Override
  public String toString() {
    return (host.indexOf(':') < 0 ? host : "[" + host + "]") + ":" + port;
  }
}
