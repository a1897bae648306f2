package dev.tidemark.server.dashboard;

import static dev.tidemark.server.http.Route.Access.SAME_ORIGIN;
import static java.nio.charset.StandardCharsets.UTF_8;
import static org.apache.kafka.common.acl.AclOperation.ALTER;
import static org.apache.kafka.common.acl.AclOperation.DESCRIBE;

import dev.tidemark.server.http.HttpCall;
import dev.tidemark.server.http.HttpException;
import dev.tidemark.server.http.HttpReply;
import dev.tidemark.server.http.LocalBroker;
import dev.tidemark.server.http.Parameters;
import dev.tidemark.server.http.Route;
import dev.tidemark.server.http.RouteRule;
import dev.tidemark.server.http.Viewer;
import dev.tidemark.server.records.RecordSchemas;
import io.netty.handler.codec.http.HttpResponseStatus;
import java.io.IOException;
import java.io.InputStream;
import java.io.UncheckedIOException;
import java.security.MessageDigest;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Properties;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.Executor;
import java.util.function.Supplier;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import org.apache.kafka.common.security.auth.KafkaPrincipal;
import org.jspecify.annotations.Nullable;

/** The routes under {@code /dashboard}. */
public final class DashboardRoutes {
  private static final String POLICY =
      "default-src 'self'; base-uri 'none'; form-action 'none'; frame-ancestors 'none'";
  private static final Pattern FILE = Pattern.compile("[A-Za-z][A-Za-z.-]*\\.(html|css|js|svg)");
  private static final int MAX_PARTITIONS = 12;

  /**
   * What the pages adapt to.
   *
   * @param user null if nobody logs in
   * @param cluster whether the user may see the pages about the cluster
   * @param changes whether the forms are on
   * @param schemas whether this broker has a schema registry
   */
  record Session(@Nullable String user, boolean cluster, boolean changes, boolean schemas) {}

  private final ClusterOverview overview;
  private final PageRoutes pages;
  private final ChangeRoutes changes;
  private final Executor worker;
  private final Supplier<Optional<DevControls>> controls;

  /**
   * {@code worker} must have exactly one thread. {@code pageWorkers} build the other pages, so that
   * a slow one does not delay the overview. {@code callers} runs the blocking requests to other
   * brokers.
   */
  public DashboardRoutes(
      LocalBroker local,
      RecordSchemas schemas,
      Executor worker,
      Executor pageWorkers,
      Executor changeWorker,
      Executor callers,
      Supplier<Optional<DevControls>> controls) {
    LayoutCache layouts = new LayoutCache(local);
    this.overview = new ClusterOverview(local, new BrokerPoller(local, callers), layouts);
    this.pages =
        new PageRoutes(local, schemas, layouts, new ConcurrentHashMap<>(), pageWorkers, callers);
    this.changes =
        new ChangeRoutes(
            pages,
            changeWorker,
            call -> controls.get().filter(dev -> hasToken(call, dev)).isPresent());
    this.worker = worker;
    this.controls = controls;
  }

  public List<Route> routes() {
    return Stream.of(ownRoutes(), pages.routes(), changes.routes()).flatMap(List::stream).toList();
  }

  private List<Route> ownRoutes() {
    RouteRule view = RouteRule.cluster(DESCRIBE); // the permission that snapshot requests need
    return List.of(
        Route.get(
            "/dashboard",
            SAME_ORIGIN,
            RouteRule.FILTERED,
            (call, parameters) ->
                CompletableFuture.completedFuture(
                    HttpReply.text(HttpResponseStatus.FOUND, "/dashboard/")
                        .withHeader("Location", "dashboard/"))),
        Route.get(
            "/dashboard/{file}",
            SAME_ORIGIN,
            RouteRule.FILTERED,
            (call, parameters) -> CompletableFuture.completedFuture(file(parameters.text("file")))),
        Route.get("/dashboard/api/session", SAME_ORIGIN, RouteRule.FILTERED, this::session),
        Route.get(
            "/dashboard/api/state",
            SAME_ORIGIN,
            view,
            this::state,
            "topic",
            "filter",
            "page",
            "size"),
        Route.post(
            "/dashboard/api/dev/{action}",
            RouteRule.cluster(ALTER),
            this::control,
            "broker",
            "topic",
            "partition",
            "query",
            "replicas",
            "epoch"));
  }

  private static HttpReply file(String requested) {
    String name = requested.isEmpty() ? "index.html" : requested;
    Matcher file = FILE.matcher(name);
    if (!file.matches()) {
      throw HttpException.notFound();
    }
    String type =
        switch (file.group(1)) {
          case "js" -> "text/javascript";
          case "svg" -> "image/svg+xml";
          default -> "text/" + file.group(1);
        };
    String resource = name.startsWith("uPlot.") ? uPlotDirectory() + name : name;
    return HttpReply.resource(type + "; charset=utf-8", DashboardRoutes.class, resource)
        .withHeader("Content-Security-Policy", POLICY);
  }

  private static String uPlotDirectory() {
    try (InputStream in =
        DashboardRoutes.class.getResourceAsStream(
            "/META-INF/maven/org.webjars.npm/uplot/pom.properties")) {
      Properties webjar = new Properties();
      webjar.load(in);
      return "/META-INF/resources/webjars/uplot/" + webjar.getProperty("version") + "/dist/";
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }

  private CompletableFuture<HttpReply> session(HttpCall call, Parameters parameters) {
    KafkaPrincipal user = call.principal();
    return CompletableFuture.supplyAsync(
        () ->
            JsonReply.of(
                new Session(
                    user.equals(KafkaPrincipal.ANONYMOUS) ? null : user.getName(),
                    new Viewer(pages.local(), call).mayDescribeCluster(),
                    changes.isEnabled(call),
                    pages.schemas().registry().isOn())),
        pages.workers());
  }

  private CompletableFuture<HttpReply> state(HttpCall call, Parameters parameters) {
    String access =
        controls.get().map(dev -> hasToken(call, dev) ? "enabled" : "locked").orElse("none");
    String topic = parameters.text("topic", "");
    String filter = parameters.text("filter", "");
    int page = parameters.number("page", 0, Integer.MAX_VALUE, 0);
    int size = parameters.number("size", 1, MAX_PARTITIONS, MAX_PARTITIONS);
    return CompletableFuture.supplyAsync(
        () ->
            JsonReply.of(
                Map.of("controls", access, "cluster", overview.view(topic, filter, page, size))),
        worker);
  }

  private CompletableFuture<HttpReply> control(HttpCall call, Parameters parameters) {
    DevControls dev = controls.get().orElseThrow(HttpException::notFound);
    if (!hasToken(call, dev)) {
      throw HttpException.forbidden(
          "The controls need this run's token. Open the address that 'tidemark dev' printed.");
    }
    return dev.run(call, parameters);
  }

  private static boolean hasToken(HttpCall call, DevControls dev) {
    return MessageDigest.isEqual(
        call.header("Tidemark-Dev-Token").getBytes(UTF_8), dev.token().getBytes(UTF_8));
  }
}
