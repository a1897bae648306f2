package dev.tidemark.server.s3;

import dev.tidemark.env.ObjectStore;
import dev.tidemark.env.ObjectStores;
import java.io.IOException;
import java.time.Duration;
import java.util.Map;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.concurrent.ConcurrentHashMap;

/** A broker's stores, one for each location. The SDK is loaded when the first one is opened. */
public final class S3Stores implements ObjectStores, AutoCloseable {
  /** Tiered storage repeats its tasks by itself, and must learn soon that the store fails. */
  private static final Duration RETRY_TIMEOUT = Duration.ofSeconds(10);

  private static final String SDK_CLASS = "software/amazon/awssdk/services/s3/S3Client.class";
  private static final String IDLE_CONNECTIONS = "http.maxConnections";

  private final S3Settings settings;
  private final Map<String, String> env;

  /** A location changes only when an operator corrects it, so earlier ones stay until the end. */
  private final Map<Location, CompletableFuture<ObjectStore>> stores = new ConcurrentHashMap<>();

  /**
   * Reads no file and sends no request.
   *
   * @throws S3SetupException if the settings contradict each other
   */
  public S3Stores(S3Settings settings, Map<String, String> env) throws S3SetupException {
    var unusedCredentials = settings.credentialsKind();
    var unusedEncryption = settings.encryptionKind();
    this.settings = settings;
    this.env = env;
  }

  /**
   * The JDK keeps only five idle connections to a server, so most parallel reads would need a new
   * handshake. It reads the limit once for the whole process.
   */
  public static void keepConnections(int count) {
    System.getProperties().putIfAbsent(IDLE_CONNECTIONS, String.valueOf(count));
  }

  /**
   * Concurrent callers share one attempt to open the store. After a failure the next one retries.
   */
  @Override
  public ObjectStore at(Location location) throws IOException {
    CompletableFuture<ObjectStore> attempt = new CompletableFuture<>();
    CompletableFuture<ObjectStore> earlier = stores.putIfAbsent(location, attempt);
    if (earlier != null) {
      try {
        return earlier.join();
      } catch (CompletionException e) {
        throw new IOException(Causes.clause(e.getCause() == null ? e : e.getCause()), e);
      }
    }
    try {
      ObjectStore store = open(location);
      attempt.complete(store);
      return store;
    } catch (IOException | RuntimeException | Error e) {
      stores.remove(location);
      attempt.completeExceptionally(e);
      throw e;
    }
  }

  private ObjectStore open(Location location) throws IOException {
    if (S3Stores.class.getResource("/" + SDK_CLASS) == null) {
      return NONE.at(location); // the testkit leaves the SDK out
    }
    S3Settings server =
        settings.at(
            location.endpoint().isEmpty() ? null : location.endpoint(),
            location.region().isEmpty() ? null : location.region());
    return S3ObjectStore.open(
        S3Location.parse(location.url(), settings.caller()),
        server.config(env, RETRY_TIMEOUT),
        env);
  }

  /** The requests to all locations so far, by their kind. Empty until a store is open. */
  public Map<String, Long> requestCounts() {
    Map<String, Long> counts = new TreeMap<>();
    for (CompletableFuture<ObjectStore> attempt : stores.values()) {
      if (attempt.isDone() && !attempt.isCompletedExceptionally()) {
        attempt
            .join()
            .requestCounts()
            .forEach((kind, count) -> counts.merge(kind, count, Long::sum));
      }
    }
    return counts;
  }

  /** Does not wait for requests that are running. */
  @Override
  public void close() {
    stores
        .values()
        .forEach(attempt -> {
          var _ = attempt.thenAccept(ObjectStore::close);
        });
  }
}
