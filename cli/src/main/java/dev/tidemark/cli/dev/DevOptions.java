package dev.tidemark.cli.dev;

import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/**
 * The options of {@code dev}.
 *
 * @param port the first broker's port; 0 for any free port
 * @param httpPort the first broker's HTTP port; null for the default
 * @param registryPort the schema registry's port; null for the default
 * @param dataDir the data directory; null for the default, or a temporary one if {@code ephemeral}
 * @param ephemeral whether the data is deleted on exit
 * @param brokers the number of brokers, on consecutive ports from {@code port}
 * @param voters how many of them are voters; null for the stored number, or one
 * @param secure whether to enable TLS, SCRAM users and ACLs
 * @param follow the source to mirror, as addresses or a properties file; null for none
 * @param apply the file of topics, users, ACLs and quotas; null for none
 * @param overrides configs for all brokers
 */
public record DevOptions(
    int port,
    @Nullable Integer httpPort,
    @Nullable Integer registryPort,
    @Nullable String dataDir,
    boolean ephemeral,
    int brokers,
    @Nullable Integer voters,
    boolean secure,
    @Nullable String follow,
    @Nullable String apply,
    Map<String, String> overrides) {
  public static final int DEFAULT_PORT = 9092;

  /** Parses the common options without picocli. Returns null for any other option or syntax. */
  public static @Nullable DevOptions parsePlain(List<String> args) {
    int port = DEFAULT_PORT;
    String dataDir = null;
    boolean ephemeral = false;
    int brokers = DevCluster.DEFAULT_BROKERS;
    for (int i = 0; i < args.size(); i++) {
      String option = args.get(i);
      String value = i + 1 < args.size() ? args.get(i + 1) : null;
      if (option.equals("--ephemeral")) {
        ephemeral = true;
      } else if (option.equals("--port") && value != null && value.matches("[0-9]{1,5}")) {
        port = Integer.parseInt(value);
        i++;
      } else if (option.equals("--data-dir") && value != null && !value.startsWith("-")) {
        dataDir = value;
        i++;
      } else if (option.equals("--brokers") && value != null && value.matches("[0-9]{1,3}")) {
        brokers = Integer.parseInt(value);
        i++;
      } else {
        return null;
      }
    }
    return new DevOptions(
        port, null, null, dataDir, ephemeral, brokers, null, false, null, null, Map.of());
  }
}
