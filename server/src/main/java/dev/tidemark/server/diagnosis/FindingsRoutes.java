package dev.tidemark.server.diagnosis;

import com.fasterxml.jackson.databind.ObjectMapper;
import dev.tidemark.config.BrokerConfig;
import dev.tidemark.config.SupportedConfigs;
import dev.tidemark.metadata.InterBrokerListener;
import dev.tidemark.server.contract.Tolerance;
import dev.tidemark.server.http.HttpCall;
import dev.tidemark.server.http.HttpException;
import dev.tidemark.server.http.HttpReply;
import dev.tidemark.server.http.LocalBroker;
import dev.tidemark.server.http.Route;
import dev.tidemark.server.http.RouteRule;
import dev.tidemark.server.http.Viewer;
import dev.tidemark.server.metrics.Scrape;
import dev.tidemark.server.survey.ClusterCalls;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.util.List;
import java.util.Locale;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import java.util.concurrent.TimeUnit;
import org.apache.kafka.common.Node;
import org.apache.kafka.common.acl.AclOperation;
import org.apache.kafka.common.errors.AuthorizationException;
import org.apache.kafka.common.protocol.Errors;
import org.apache.kafka.common.resource.ResourceType;
import org.apache.kafka.image.MetadataImage;
import org.apache.kafka.metadata.BrokerRegistration;
import org.jspecify.annotations.Nullable;

/** Serves {@link Doctor}'s causes as JSON for the dashboard, and as metrics for the alerts. */
public final class FindingsRoutes {
  private static final int MAX_CAUSES = 100;

  private final LocalBroker local;
  private final Executor worker;
  private final DiagnosisCache cache;

  record Document(List<Cause> findings, List<String> unknown, @Nullable Tolerance tolerance) {}

  /** Holds the JSON mapper, so that Jackson is not loaded until the first poll. */
  private static final class Json {
    static final ObjectMapper MAPPER = new ObjectMapper();
  }

  /** {@code worker} needs two threads: one diagnoses while the other responds. */
  public FindingsRoutes(LocalBroker local, Executor worker) {
    this.local = local;
    this.worker = worker;
    this.cache =
        new DiagnosisCache(
            () -> calls().thenApplyAsync(FindingsRoutes::examine, worker),
            () -> TimeUnit.NANOSECONDS.toMillis(System.nanoTime()));
  }

  public List<Route> routes() {
    RouteRule view = RouteRule.cluster(AclOperation.DESCRIBE);
    boolean publicMetrics = local.config().get(SupportedConfigs.TIDEMARK_HTTP_PUBLIC_METRICS);
    return List.of(
        Route.get(
            "/dashboard/api/findings",
            Route.Access.SAME_ORIGIN,
            view,
            (call, parameters) ->
                cache.get().thenApplyAsync(all -> json(seenBy(call, all)), worker)),
        Route.get(
            "/metrics/findings",
            Route.Access.PRIVATE_NAME,
            publicMetrics ? RouteRule.PUBLIC : view,
            (call, parameters) ->
                cache
                    .get()
                    .thenApplyAsync(
                        all -> metrics(publicMetrics ? all.diagnosis() : seenBy(call, all)),
                        worker)));
  }

  /** The cluster was examined with this node's credentials, not with the caller's. */
  private Diagnosis seenBy(HttpCall call, Examination all) {
    Viewer viewer = new Viewer(local, call);
    return all.seenBy((operation, topics) -> viewer.allowed(operation, ResourceType.TOPIC, topics))
        .diagnosis();
  }

  private CompletableFuture<ClusterCalls> calls() {
    return local.call(
        ClusterCalls.TIMEOUT_MS,
        (broker, result) -> result.complete(calls(broker.insight().applied())));
  }

  private ClusterCalls calls(MetadataImage image) {
    BrokerConfig config = local.config();
    if (config.cluster().isStandalone()) {
      return new ClusterCalls(
          new InProcessCaller(local, config.listeners().get(0).name()), "localhost", 0);
    }
    BrokerRegistration self = image.cluster().broker(config.nodeId());
    Node address =
        self == null ? null : InterBrokerListener.of(self, config.cluster().interBrokerListener());
    if (address == null) {
      throw unavailable("it is not registered");
    }
    return new ClusterCalls(local.callers().brokers(), address.host(), address.port());
  }

  private static Examination examine(ClusterCalls calls) {
    try {
      return Doctor.examine(calls).withoutInfo();
    } catch (AuthorizationException e) {
      throw unavailable("it is not among the super.users");
    } catch (IOException e) {
      throw unavailable(ClusterCalls.reason(e));
    }
  }

  private static HttpException unavailable(String reason) {
    return HttpException.unavailable(
        Errors.BROKER_NOT_AVAILABLE,
        "This broker cannot examine the cluster: " + reason + ". Run 'tidemark doctor'.");
  }

  private static List<Cause> worst(Diagnosis diagnosis) {
    return diagnosis.causes().stream().limit(MAX_CAUSES).toList();
  }

  private static HttpReply json(Diagnosis diagnosis) {
    Tolerance tolerance =
        diagnosis.tolerance() == null ? null : diagnosis.tolerance().withoutNames();
    try {
      return HttpReply.ok(
          HttpReply.JSON,
          Json.MAPPER.writeValueAsBytes(
              new Document(worst(diagnosis), diagnosis.unknown(), tolerance)));
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }

  private static HttpReply metrics(Diagnosis diagnosis) {
    List<List<String>> series =
        worst(diagnosis).stream()
            .map(one ->
                List.of(
                    "check",
                    one.check(),
                    "severity",
                    one.severity().name().toLowerCase(Locale.ROOT),
                    "subject",
                    one.subject()))
            .distinct()
            .toList();
    Scrape scrape = Scrape.empty();
    scrape.gauge("tidemark_findings", List.of(), diagnosis.causes().size());
    for (int i = 0; i < series.size(); i++) {
      scrape.gauge("tidemark_finding_rank", series.get(i), i + 1L);
    }
    try {
      ByteArrayOutputStream text = new ByteArrayOutputStream();
      scrape.writeTo(text);
      return HttpReply.ok(Scrape.CONTENT_TYPE, text.toByteArray());
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }
}
