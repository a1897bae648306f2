package dev.tidemark.cli.common;

/**
 * What an error tells a user who cannot connect, since the options differ by cluster.
 *
 * @param configOption the option that names the file with the client's configs
 * @param whenDown the remedy if no broker responds
 */
public record ConnectionAdvice(String configOption, String whenDown) {
  static final ConnectionAdvice DEFAULT =
      new ConnectionAdvice(
          "--command-config", "start one with 'tidemark dev' or give --bootstrap-server");
}
