package dev.tidemark.server.registry;

import dev.tidemark.config.AuthorizerConfigs;
import dev.tidemark.schemas.RegistryException;
import dev.tidemark.schemas.codec.RecordCodec;
import dev.tidemark.schemas.rest.Access;
import dev.tidemark.schemas.rest.RegistryApi;
import dev.tidemark.schemas.rest.RegistryRequest;
import dev.tidemark.schemas.store.Deadline;
import dev.tidemark.schemas.store.SchemaStore;
import dev.tidemark.server.http.HttpCall;
import dev.tidemark.server.http.HttpException;
import dev.tidemark.server.http.LocalBroker;
import dev.tidemark.server.http.Viewer;
import io.netty.handler.codec.http.HttpResponseStatus;
import java.security.SecureRandom;
import java.util.concurrent.Executor;

/**
 * A broker's schema registry, for its own listener and for the pages and routes that decode
 * records. It is created at the first request, so a node that does not use it loads none of it.
 * Thread-safe.
 */
public final class NodeRegistry implements AutoCloseable {
  /** Covers a failover, and ends before Confluent's clients give up at 15 s. */
  private static final long TIMEOUT_MS = 10_000;

  private static final int HEAP_SHARE = 3;

  private final LocalBroker local;
  private final TopicSchemaLog log;
  private final RegistryApi api;

  public NodeRegistry(LocalBroker local, Executor background) {
    this.local = local;
    this.log = new TopicSchemaLog(local);
    this.api =
        new RegistryApi(
            new SchemaStore(
                log,
                background,
                new SecureRandom(),
                Runtime.getRuntime().maxMemory() / HEAP_SHARE));
  }

  RegistryApi api() {
    return api;
  }

  /**
   * The user's request. Its time runs from now. {@code path} and {@code query} are percent-encoded.
   */
  RegistryRequest request(HttpCall user, String method, String path, String query, String body) {
    return new RegistryRequest(
        method, path, query, body, access(user), Deadline.afterMs(TIMEOUT_MS));
  }

  /**
   * Returns the body of a GET request of the registry's API, under the user's permissions. Blocks,
   * and throws {@link HttpException}.
   */
  public String get(HttpCall user, String path, String query) {
    try {
      return api.handle(request(user, "GET", path, query, ""));
    } catch (RegistryException e) {
      throw toHttp(e);
    }
  }

  /**
   * A codec with the schemas that the user may read. It waits for them {@code timeoutMs} in all.
   */
  public RecordCodec codec(HttpCall user, long timeoutMs) {
    return new RecordCodec(api.source(access(user), Deadline.afterMs(timeoutMs)));
  }

  /** The error for the routes outside the registry's listener. */
  public static HttpException toHttp(RegistryException failure) {
    return new HttpException(
        HttpResponseStatus.valueOf(failure.error().status()),
        failure.error().name(),
        failure.getMessage());
  }

  private Access access(HttpCall user) {
    return AuthorizerConfigs.isEnabled(local.config())
        ? new UserAccess(new Viewer(local, user))
        : Access.ALL;
  }

  @Override
  public void close() {
    log.close();
  }
}
