package dev.tidemark.server.link;

import dev.tidemark.config.ConfigDefinition;
import dev.tidemark.config.HostPort;
import dev.tidemark.config.InvalidConfigException;
import dev.tidemark.config.ListenerProtocols;
import dev.tidemark.server.config.ConfigFile;
import dev.tidemark.server.sasl.SaslLogins;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import org.apache.kafka.clients.CommonClientConfigs;
import org.apache.kafka.common.security.auth.SecurityProtocol;

/**
 * A link's {@code NAME.properties}: the source's addresses, and a Kafka client's security configs.
 * It may hold secrets, so it has no {@code toString}.
 */
public final class LinkFile {
  private static final String BOOTSTRAP = CommonClientConfigs.BOOTSTRAP_SERVERS_CONFIG;

  private final Path path;
  private final Map<String, String> configs;
  private final List<HostPort> bootstrap;
  private final SecurityProtocol protocol;

  private LinkFile(Path path, Map<String, String> configs) {
    this.path = path;
    this.configs = configs;
    this.bootstrap =
        ConfigDefinition.ofAddresses(BOOTSTRAP).parse(configs.getOrDefault(BOOTSTRAP, "")).stream()
            .map(HostPort::parse)
            .toList();
    if (bootstrap.isEmpty()) {
      throw new InvalidConfigException(BOOTSTRAP + " is missing: set it to the source's brokers.");
    }
    String name = configs.getOrDefault(CommonClientConfigs.SECURITY_PROTOCOL_CONFIG, "PLAINTEXT");
    if (!SecurityProtocol.names().contains(name.toUpperCase(Locale.ROOT))) {
      throw InvalidConfigException.of(
          CommonClientConfigs.SECURITY_PROTOCOL_CONFIG,
          name,
          "must be one of " + String.join(", ", SecurityProtocol.names()));
    }
    this.protocol = SecurityProtocol.forName(name);
    if (usesSasl()) {
      // Kafka's clients would quote a malformed sasl.jaas.config in their errors.
      var _ = SaslLogins.prepareClient(configs);
    }
  }

  /**
   * Reads a link's file. Blocks. A failure's message names the cause and the remedy.
   *
   * @param dir the value of {@code tidemark.link.config.dir}
   */
  public static LinkFile read(String dir, String link) throws IOException {
    Path path = Path.of(dir, link + ".properties");
    if (!Files.exists(path)) {
      throw new IOException(
          "%s does not exist. Create it on every broker, with the source's %s and security configs."
              .formatted(path, BOOTSTRAP));
    }
    try {
      return new LinkFile(path, ConfigFile.readClient(path));
    } catch (InvalidConfigException e) {
      throw invalid(path, e);
    }
  }

  private static IOException invalid(Path path, InvalidConfigException cause) {
    return new IOException(path + ": " + cause.getMessage(), cause);
  }

  IOException invalid(InvalidConfigException cause) {
    return invalid(path, cause);
  }

  /** With placeholders resolved. */
  Map<String, String> configs() {
    return configs;
  }

  List<HostPort> bootstrap() {
    return bootstrap;
  }

  boolean usesTls() {
    return ListenerProtocols.usesTls(protocol.name);
  }

  boolean usesSasl() {
    return ListenerProtocols.usesSasl(protocol.name);
  }
}
