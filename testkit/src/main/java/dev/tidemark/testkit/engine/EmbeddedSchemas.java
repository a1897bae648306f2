package dev.tidemark.testkit.engine;

import static java.util.Objects.requireNonNull;

import dev.tidemark.schemas.RegistryException;
import dev.tidemark.schemas.client.RegistryClient;
import dev.tidemark.schemas.client.RegistryLogin;
import dev.tidemark.schemas.codec.RecordCodec;
import java.util.List;
import java.util.Map;
import java.util.concurrent.atomic.AtomicReference;
import java.util.function.Function;

/** Connects a test to the schema registry with the engine's libraries, since it may have none. */
final class EmbeddedSchemas {
  private EmbeddedSchemas() {}

  static Map<String, String> configs(String url, Map<String, String> clientConfigs) {
    String login = RegistryLogin.ofSasl(clientConfigs);
    return login == null
        ? Map.of(RegistryLogin.URL, url)
        : Map.of(
            RegistryLogin.URL,
            url,
            "basic.auth.credentials.source",
            "USER_INFO",
            RegistryLogin.USER_INFO,
            login);
  }

  static Function<byte[], String> decoder(Map<String, String> configs) {
    var client =
        new RegistryClient(
            List.of(requireNonNull(configs.get(RegistryLogin.URL))),
            configs.get(RegistryLogin.USER_INFO),
            null);
    AtomicReference<RecordCodec> codec = new AtomicReference<>(new RecordCodec(client));
    return bytes -> {
      synchronized (codec) {
        try {
          return requireNonNull(codec.get()).decode(bytes, null).content().json();
        } catch (RegistryException e) { // that class is not visible to tests
          codec.set(new RecordCodec(client)); // it would remember an outage
          throw new IllegalArgumentException(e.getMessage(), e);
        }
      }
    };
  }
}
