package dev.tidemark.server.dashboard;

import static java.nio.charset.StandardCharsets.UTF_8;

import dev.tidemark.config.SupportedConfigs;
import dev.tidemark.server.http.HttpCall;
import dev.tidemark.server.http.HttpException;
import dev.tidemark.server.http.HttpReply;
import dev.tidemark.server.http.Parameters;
import dev.tidemark.server.http.Route;
import dev.tidemark.server.http.RouteRule;
import io.netty.handler.codec.http.HttpResponseStatus;
import java.util.List;
import java.util.Map;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import java.util.function.Function;
import java.util.function.Predicate;
import java.util.stream.Stream;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The routes with which the console changes the cluster. A request without {@code confirm} only
 * shows the effect, and returns the value with which to repeat it.
 */
record ChangeRoutes(PageRoutes pages, Executor worker, Predicate<HttpCall> hasDevToken) {
  private static final Logger LOG = LoggerFactory.getLogger(ChangeRoutes.class);
  private static final String API = "/dashboard/api/change";

  /** {@code outcome} is empty until the change is made. */
  record Preview(
      List<String> effects, List<String> warnings, String confirm, Map<String, ?> outcome) {}

  /** Each planner checks the permissions of its change. */
  List<Route> routes() {
    return List.of(
        Route.get(
            API,
            Route.Access.SAME_ORIGIN,
            RouteRule.FILTERED,
            (call, parameters) ->
                CompletableFuture.completedFuture(
                    JsonReply.of(Map.of("enabled", isEnabled(call))))),
        change("create-topic", TopicChanges::create, "topic", "partitions", "replicas"),
        change("topic-config", TopicChanges::configure, "topic", "key", "value"),
        change("produce", RecordProduce::plan, "topic", "partition"),
        change(
            "reset-offsets", OffsetReset::plan, "group", "topic", "partition", "to", "timestamp"),
        change("replay", LostTailReplay::plan, "broker", "topic", "partition", "name"));
  }

  boolean isEnabled(HttpCall call) {
    return pages.local().config().get(SupportedConfigs.TIDEMARK_HTTP_CONSOLE_CHANGES)
        || hasDevToken.test(call);
  }

  private Route change(String kind, Function<PageRoutes.Request, Change> planner, String... query) {
    Route.Handler handler =
        (call, parameters) -> {
          if (!isEnabled(call)) {
            throw HttpException.forbidden(
                "This console is read-only. Set "
                    + SupportedConfigs.TIDEMARK_HTTP_CONSOLE_CHANGES.name()
                    + "=true on the brokers, or open the address that 'tidemark dev' printed.");
          }
          // A browser lets no other site add a header. That also holds if a proxy has removed
          // Origin.
          if (call.header("Tidemark-Console").isEmpty()) {
            throw HttpException.forbidden("Only the console's own pages may request a change.");
          }
          String asked = kind + Stream.of(query).map(name -> parameters.text(name, "")).toList();
          return CompletableFuture.supplyAsync(
              () -> run(planner.apply(pages.request(call, parameters)), asked, parameters, call),
              worker);
        };
    return Route.post(
        API + "/" + kind,
        RouteRule.FILTERED,
        handler,
        Stream.concat(Stream.of(query), Stream.of("confirm")).toArray(String[]::new));
  }

  private static HttpReply run(Change change, String asked, Parameters parameters, HttpCall call) {
    String confirm = UUID.nameUUIDFromBytes((asked + change.basis()).getBytes(UTF_8)).toString();
    Map<String, ?> outcome = Map.of();
    if (parameters.has("confirm")) {
      if (!parameters.text("confirm").equals(confirm)) {
        throw new HttpException(
            HttpResponseStatus.CONFLICT,
            "PREVIEW_OUTDATED",
            "The cluster has changed since the preview, so nothing was done. Preview it again.");
      }
      // Before the change, whose outcome may stay unknown. Brokers see only this node's identity.
      LOG.info(
          "{} at {} requests in the console: {}",
          call.principal(),
          call.address().getHostAddress(),
          asked);
      outcome = change.apply().get();
    }
    return JsonReply.of(new Preview(change.effects(), change.warnings(), confirm, outcome));
  }
}
