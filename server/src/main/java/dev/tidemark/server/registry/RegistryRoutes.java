package dev.tidemark.server.registry;

import static java.nio.charset.StandardCharsets.UTF_8;

import dev.tidemark.schemas.RegistryException;
import dev.tidemark.schemas.rest.RegistryApi;
import dev.tidemark.schemas.rest.RegistryRequest;
import dev.tidemark.server.http.HttpCall;
import dev.tidemark.server.http.HttpException;
import dev.tidemark.server.http.HttpReply;
import dev.tidemark.server.http.Route;
import dev.tidemark.server.http.RouteRule;
import io.netty.handler.codec.http.HttpResponseStatus;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.concurrent.Executor;

/**
 * Serves the registry's listener. Each kind of request has threads of its own, so that neither a
 * missing leader nor a slow comparison delays the lookups of known ids.
 *
 * @param lookups never wait for the topic
 * @param readers wait for the topic
 * @param parsers take the requests with a body, and the deletions
 */
public record RegistryRoutes(
    NodeRegistry registry, Executor lookups, Executor readers, Executor parsers) {
  public Route route() {
    return Route.forAllPaths(
        Route.Access.NO_FOREIGN_PAGE, RouteRule.FILTERED, (call, parameters) -> handle(call));
  }

  /** Clients read {@code error_code} from every error. */
  public static HttpReply replyTo(HttpException error) {
    return reply(
            error.status(),
            RegistryApi.errorBody(error.status(), String.valueOf(error.getMessage())))
        .withHeaders(error.headers());
  }

  private CompletableFuture<HttpReply> handle(HttpCall call) {
    String[] target = (call.target() + "?").split("\\?", 3);
    RegistryRequest request =
        registry.request(call, call.method(), target[0], target[1], new String(call.body(), UTF_8));
    RegistryApi api = registry.api();
    Executor waiting = call.method().equals("GET") ? readers : parsers;
    return CompletableFuture.supplyAsync(
            () -> Optional.ofNullable(api.handleFromMemory(request)), lookups)
        .thenCompose(known ->
            known
                .map(CompletableFuture::completedFuture)
                .orElseGet(() -> CompletableFuture.supplyAsync(() -> api.handle(request), waiting)))
        .thenApply(body -> reply(HttpResponseStatus.OK.code(), body))
        .exceptionally(RegistryRoutes::replyToFailure);
  }

  private static HttpReply replyToFailure(Throwable failure) {
    if (failure.getCause() instanceof RegistryException error) {
      return reply(
          error.error().status(), RegistryApi.errorBody(error.error().code(), error.getMessage()));
    }
    throw new CompletionException(failure.getCause());
  }

  private static HttpReply reply(int status, String body) {
    return new HttpReply(
        HttpResponseStatus.valueOf(status), RegistryApi.MEDIA_TYPE, body.getBytes(UTF_8), Map.of());
  }
}
