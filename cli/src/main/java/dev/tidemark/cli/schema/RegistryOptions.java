package dev.tidemark.cli.schema;

import static java.util.Objects.requireNonNullElse;

import dev.tidemark.cli.common.BootstrapOptions;
import dev.tidemark.cli.common.CommandException;
import dev.tidemark.cli.common.FailureText;
import dev.tidemark.cli.common.TextTable;
import dev.tidemark.cli.dev.DevHttp;
import dev.tidemark.cli.dev.DevOptions;
import dev.tidemark.schemas.RegistryException;
import dev.tidemark.schemas.client.RegistryClient;
import dev.tidemark.schemas.client.RegistryLogin;
import dev.tidemark.server.tls.CheckedEngineFactory;
import java.net.URI;
import java.net.URISyntaxException;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import javax.net.ssl.SSLContext;
import org.apache.kafka.common.KafkaException;
import org.apache.kafka.common.config.ConfigDef;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Option;

/**
 * The option that names a schema registry. The login and the certificates are those for the
 * brokers.
 */
public final class RegistryOptions {
  private static final String VARIABLE = "TIDEMARK_REGISTRY";
  private static final String OWN_PREFIX = "schema.registry.";
  private static final Set<String> LOOPBACK = Set.of("localhost", "127.0.0.1", "[::1]");

  @Option(
      names = "--registry",
      paramLabel = "URL",
      description =
          "The schema registry, or several URLs separated by commas. Default: schema.registry.url of --command-config, the environment variable "
              + VARIABLE
              + ", or that of 'tidemark dev'.")
  @Nullable String given;

  public boolean isGiven() {
    return given != null;
  }

  public RegistryClient client(BootstrapOptions bootstrap) throws CommandException {
    Map<String, String> configs = bootstrap.configs();
    List<URI> urls = urls(bootstrap);
    try {
      return new RegistryClient(
          urls.stream().map(url -> url.toString().replaceFirst("/+$", "")).toList(),
          configs.containsKey(RegistryLogin.USER_INFO)
              ? configs.get(RegistryLogin.USER_INFO)
              : saslLogin(configs, urls),
          urls.stream().anyMatch(RegistryOptions::usesTls) ? tls(configs) : null);
    } catch (KafkaException | IllegalArgumentException e) {
      throw CommandException.failed("--command-config: " + FailureText.of(e), e);
    }
  }

  private List<URI> urls(BootstrapOptions bootstrap) throws CommandException {
    String named =
        given != null
            ? given
            : bootstrap
                .configs()
                .getOrDefault(RegistryLogin.URL, requireNonNullElse(System.getenv(VARIABLE), ""));
    if (named.isBlank()) {
      // Another cluster's ids would name other schemas there.
      if (!bootstrap.allServers().stream()
          .anyMatch(
              one -> LOOPBACK.contains(one.host()) && one.port() == DevOptions.DEFAULT_PORT)) {
        throw CommandException.usage(
            "name this cluster's schema registry with --registry URL, or with schema.registry.url in --command-config");
      }
      named = "http://localhost:" + DevHttp.DEFAULT_REGISTRY_PORT;
    }
    List<URI> urls = new ArrayList<>();
    for (String one : named.split(",", -1)) {
      urls.add(parse(one.strip()));
    }
    return urls;
  }

  private static URI parse(String text) throws CommandException {
    if (text.contains("@")) {
      throw CommandException.usage(
          "the registry's URL must not hold a login; set basic.auth.user.info in --command-config");
    }
    try {
      URI url = new URI(text);
      if (url.getHost() != null
          && url.getRawQuery() == null
          && url.getPort() <= Character.MAX_VALUE
          && Set.of("http", "https").contains(String.valueOf(url.getScheme()))) {
        return url;
      }
    } catch (URISyntaxException expected) {
      // Reported like any other form.
    }
    throw CommandException.usage(
        "'%s' is not a registry's URL; give one such as http://localhost:%d"
            .formatted(TextTable.escape(text), DevHttp.DEFAULT_REGISTRY_PORT));
  }

  private static boolean usesTls(URI url) {
    return url.getScheme().equals("https");
  }

  /**
   * A password that TLS protects on its way to the brokers must not cross the network without it.
   */
  private static @Nullable String saslLogin(Map<String, String> configs, List<URI> urls) {
    boolean isSafe =
        configs.getOrDefault("security.protocol", "").equalsIgnoreCase("SASL_PLAINTEXT")
            || urls.stream().allMatch(url -> usesTls(url) || LOOPBACK.contains(url.getHost()));
    return isSafe ? RegistryLogin.ofSasl(configs) : null;
  }

  private static SSLContext tls(Map<String, String> configs) {
    Map<String, String> own = new HashMap<>(configs);
    configs.forEach((key, value) -> {
      if (key.startsWith(OWN_PREFIX + "ssl.")) {
        own.put(key.substring(OWN_PREFIX.length()), value);
      }
    });
    try (CheckedEngineFactory factory = new CheckedEngineFactory()) {
      factory.configure(new ConfigDef().withClientSslSupport().parse(own));
      return factory.sslContext();
    }
  }

  /** The failure of a command that has called the registry. */
  public static CommandException failed(RegistryException failure) {
    String remedy =
        switch (failure.error()) {
          case UNAUTHENTICATED ->
              "; give --command-config with basic.auth.user.info, or with a SASL password if the URL is https or loopback";
          case UNAVAILABLE -> "; check --registry, and tidemark.schemas.listener on the brokers";
          case SUBJECT_NOT_FOUND -> "; see 'tidemark schema list'";
          default -> "";
        };
    return CommandException.failed(
        TextTable.escape(
                failure
                    .getMessage()
                    .replaceFirst("\\.$", "")
                    .replaceFirst("Add (force|permanent)=true", "Add --$1"))
            + remedy,
        failure);
  }
}
