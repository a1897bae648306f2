package dev.tidemark.server.records;

import dev.tidemark.schemas.RegistryException;
import dev.tidemark.server.http.HttpCall;
import dev.tidemark.server.http.Parameters;
import dev.tidemark.server.registry.LazyRegistry;
import dev.tidemark.server.registry.NodeRegistry;
import java.util.concurrent.Executor;
import java.util.function.Function;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * The schema registry as the routes for records use it.
 *
 * @param worker runs all work with schemas, which may wait for the registry's leader
 */
public record RecordSchemas(LazyRegistry registry, Executor worker) {
  private static final long TIMEOUT_MS = 5_000;

  /** Converts JSON to bytes, and throws {@link HttpException} if it does not fit the schema. */
  @FunctionalInterface
  public interface Encoder {
    byte[] encode(String json);
  }

  /** For one response. Throws a 404 error if the registry is off. */
  public SchemaDecoding decoding(HttpCall user) {
    return new SchemaDecoding(registry.get(), user);
  }

  /** By the subject's latest version. Blocks, and throws {@link HttpException}. */
  public Encoder encoder(HttpCall user, String subject, @Nullable String messageType) {
    Function<String, byte[]> encoder =
        reported("", () -> registry.get().codec(user, TIMEOUT_MS).encoder(subject, messageType));
    return json -> reported("Nothing was written. ", () -> encoder.apply(json));
  }

  private static <T> T reported(String prefix, Supplier<T> work) {
    try {
      return work.get();
    } catch (RegistryException e) {
      throw NodeRegistry.toHttp(e.error().because(prefix + e.getMessage()));
    }
  }

  /** The encoder that the parameters name for the key or the value; null if they name none. */
  @Nullable Encoder encoder(HttpCall user, Parameters parameters, String part) {
    String message = part + "-message";
    if (!parameters.has(part + "-schema") && !parameters.has(message)) {
      return null;
    }
    return encoder(
        user,
        parameters.text(part + "-schema"),
        parameters.has(message) ? parameters.text(message) : null);
  }
}
