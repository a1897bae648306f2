package dev.tidemark.server.http;

import java.util.List;
import java.util.concurrent.CompletableFuture;

/**
 * One operation of the HTTP listener.
 *
 * @param segments the path split at slashes; a segment in braces is a path parameter
 * @param query the names of the route's query parameters
 */
public record Route(
    String method,
    List<String> segments,
    List<String> query,
    Access access,
    RouteRule rule,
    Handler handler) {
  /** From where a route may be called. */
  public enum Access {
    /**
     * Anyone, with any headers and query, because monitoring systems reach a node under many host
     * names.
     */
    OPEN,
    /**
     * Like {@link #OPEN}, but a loopback listener rejects a browser's requests under host names
     * that a public web site could own.
     */
    PRIVATE_NAME,
    /** Like {@link #PRIVATE_NAME}, and with the Origin check. For programs under any host name. */
    NO_FOREIGN_PAGE,
    /** Requests that pass the Host and Origin checks. */
    SAME_ORIGIN,
    /**
     * Like {@link #SAME_ORIGIN}, and only if the listener authenticates or is bound to a loopback
     * address.
     */
    LOOPBACK
  }

  /**
   * Handles a route's requests. It is called on the event loop and must not block it. It may throw
   * or complete with an {@link HttpException}.
   */
  @FunctionalInterface
  public interface Handler {
    CompletableFuture<HttpReply> handle(HttpCall call, Parameters parameters);
  }

  public static Route get(
      String path, Access access, RouteRule rule, Handler handler, String... query) {
    return new Route("GET", List.of(path.split("/", -1)), List.of(query), access, rule, handler);
  }

  /**
   * Creates a POST route. Such routes write, so without authentication they are served only on a
   * loopback listener.
   */
  public static Route post(String path, RouteRule rule, Handler handler, String... query) {
    return new Route(
        "POST", List.of(path.split("/", -1)), List.of(query), Access.LOOPBACK, rule, handler);
  }

  /** A route for all methods and paths, whose handler reads the URL itself. */
  public static Route forAllPaths(Access access, RouteRule rule, Handler handler) {
    return new Route("", List.of(), List.of(), access, rule, handler);
  }

  boolean isForAllPaths() {
    return segments.isEmpty();
  }

  boolean matches(String[] path) {
    if (isForAllPaths()) {
      return true;
    }
    if (path.length != segments.size()) {
      return false;
    }
    for (int i = 0; i < path.length; i++) {
      if (!segments.get(i).equals(path[i]) && !segments.get(i).startsWith("{")) {
        return false;
      }
    }
    return true;
  }
}
