package dev.tidemark.server.http;

import static io.netty.handler.codec.http.HttpResponseStatus.INTERNAL_SERVER_ERROR;
import static io.netty.handler.codec.http.HttpResponseStatus.METHOD_NOT_ALLOWED;
import static io.netty.handler.codec.http.HttpResponseStatus.SERVICE_UNAVAILABLE;
import static io.netty.handler.codec.http.HttpResponseStatus.TEMPORARY_REDIRECT;

import java.net.InetSocketAddress;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.TreeSet;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.concurrent.RejectedExecutionException;
import java.util.concurrent.Semaphore;
import java.util.function.Function;
import org.apache.kafka.common.protocol.Errors;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Passes a request to its route, and turns every failure into a JSON error. */
public final class Router {
  private static final Logger LOG = LoggerFactory.getLogger(Router.class);

  /**
   * The limit on running requests. Each occupies a connection, and some connections must remain for
   * health checks.
   */
  private static final int MAX_RUNNING = HttpEndpoint.MAX_CONNECTIONS - 16;

  private final Semaphore running = new Semaphore(MAX_RUNNING);
  private final List<Route> routes;
  private final AccessCheck access;
  private final HttpSecurity security;
  private final @Nullable PublicUrl publicUrl;
  private final Function<HttpException, HttpReply> errors;

  /** The first matching route wins. */
  public Router(
      List<Route> routes,
      InetSocketAddress listener,
      HttpSecurity security,
      @Nullable PublicUrl publicUrl) {
    this(routes, listener, security, publicUrl, HttpException::reply);
  }

  /** {@code errors} gives errors the form of another API. */
  public Router(
      List<Route> routes,
      InetSocketAddress listener,
      HttpSecurity security,
      @Nullable PublicUrl publicUrl,
      Function<HttpException, HttpReply> errors) {
    this.errors = errors;
    this.publicUrl = publicUrl;
    this.security = security;
    this.routes = List.copyOf(routes);
    this.access = new AccessCheck(listener, security.requiresAuthentication(), publicUrl);
  }

  /**
   * Whether the caller must authenticate before the request's body is read. The route does not
   * matter, since no public route accepts a body.
   */
  boolean mustAuthenticateBody(HttpCall call) {
    return security.requiresAuthentication() && !call.isAuthenticated() && call.hasBody();
  }

  /**
   * Authenticates the caller. Completes with the error response if the caller is rejected, and
   * otherwise empty.
   */
  CompletableFuture<Optional<HttpReply>> authenticate(HttpCall call) {
    return security
        .authenticate(call)
        .handle((done, failure) ->
            Optional.ofNullable(failure).map(cause -> replyTo(toError(call, cause))));
  }

  CompletableFuture<HttpReply> handle(HttpCall call) {
    return CompletableFuture.completedFuture(call)
        .thenCompose(same -> dispatch(call, pathOf(call)))
        .thenApply(reply -> {
          // A write has already taken effect, so its small response must not be rejected.
          if (call.method().equals("GET")) {
            call.reserve(reply.body().length);
          }
          return reply;
        })
        .exceptionally(failure -> toError(call, failure).replyTo(call, errors));
  }

  HttpReply replyTo(HttpException error) {
    return errors.apply(error);
  }

  /** A proxy may or may not have removed the public URL's prefix. */
  private String[] pathOf(HttpCall call) {
    String path = call.uri().getRawPath();
    String[] whole = path.split("/", -1);
    return publicUrl != null
            && path.startsWith(publicUrl.prefix() + "/")
            && routes.stream().noneMatch(route -> route.matches(whole))
        ? path.substring(publicUrl.prefix().length()).split("/", -1)
        : whole;
  }

  /** A handler may throw a redirect or return it. */
  private static CompletableFuture<HttpReply> redirectAsReply(Throwable failure) {
    return failure.getCause() instanceof HttpException error && error.location() != null
        ? CompletableFuture.completedFuture(error.reply())
        : CompletableFuture.failedFuture(failure);
  }

  private CompletableFuture<HttpReply> relay(HttpCall call, HttpReply reply) {
    String location = reply.headers().get("Location");
    return publicUrl != null && location != null && reply.status().equals(TEMPORARY_REDIRECT)
        ? publicUrl.relay().follow(call, location)
        : CompletableFuture.completedFuture(reply);
  }

  private CompletableFuture<HttpReply> dispatch(HttpCall call, String[] path) {
    Set<String> methods = new TreeSet<>();
    for (Route route : routes) {
      if (route.matches(path)) {
        if (route.isForAllPaths() || route.method().equals(call.method())) {
          access.check(route.access(), call);
          Parameters parameters = new Parameters(route, path, call.uri());
          return security
              .admit(route.rule(), call, parameters)
              .thenCompose(admitted -> start(route, call, parameters));
        }
        methods.add(route.method().equals("GET") ? "GET, HEAD" : route.method());
      }
    }
    if (methods.isEmpty()) {
      throw HttpException.notFound();
    }
    String allowed = String.join(", ", methods);
    return CompletableFuture.completedFuture(
        new HttpException(
                METHOD_NOT_ALLOWED,
                "METHOD_NOT_ALLOWED",
                "This route does not take %s. Use %s.".formatted(call.method(), allowed))
            .reply()
            .withHeader("Allow", allowed));
  }

  private CompletableFuture<HttpReply> start(Route route, HttpCall call, Parameters parameters) {
    if (route.rule().isPublic()) {
      return route.handler().handle(call, parameters);
    }
    if (!running.tryAcquire()) {
      throw new HttpException(
          SERVICE_UNAVAILABLE,
          "OVERLOADED",
          MAX_RUNNING + " requests are running or waiting for records. Retry shortly.");
    }
    return CompletableFuture.completedFuture(call)
        .thenCompose(same -> route.handler().handle(call, parameters))
        .exceptionallyCompose(Router::redirectAsReply)
        .thenCompose(reply -> relay(call, reply))
        .whenComplete((reply, failure) -> {
          if (reply != null && reply.rest() != null) {
            call.whenEnded(running::release);
          } else {
            running.release();
          }
        });
  }

  /** Returns the error to report for a failure, and logs an unexpected one. */
  public static HttpException toError(HttpCall call, Throwable failure) {
    Throwable cause = failure instanceof CompletionException ? failure.getCause() : failure;
    if (cause instanceof HttpException error) {
      return error;
    }
    if (cause instanceof RejectedExecutionException) {
      return HttpException.unavailable(
          Errors.BROKER_NOT_AVAILABLE, "The broker is stopping. Use another broker.");
    }
    LOG.error("{} {} failed", call.method(), call.uri().getRawPath(), cause);
    return new HttpException(
        INTERNAL_SERVER_ERROR,
        Errors.UNKNOWN_SERVER_ERROR.name(),
        "The request failed. The broker's log has the cause.");
  }
}
