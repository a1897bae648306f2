package dev.tidemark.server.dashboard;

import static dev.tidemark.server.http.Route.Access.LOOPBACK;
import static dev.tidemark.server.http.Route.Access.SAME_ORIGIN;
import static org.apache.kafka.common.acl.AclOperation.DESCRIBE;
import static org.apache.kafka.common.acl.AclOperation.READ;

import dev.tidemark.server.http.HttpCall;
import dev.tidemark.server.http.HttpReply;
import dev.tidemark.server.http.LocalBroker;
import dev.tidemark.server.http.Parameters;
import dev.tidemark.server.http.Route;
import dev.tidemark.server.http.RouteRule;
import dev.tidemark.server.http.Viewer;
import dev.tidemark.server.records.RecordSchemas;
import dev.tidemark.server.records.SchemaDecoding;
import dev.tidemark.server.survey.LagTrend;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentMap;
import java.util.concurrent.Executor;
import java.util.function.Function;
import org.apache.kafka.common.resource.ResourceType;
import org.jspecify.annotations.Nullable;

/** The routes that each page but the overview gets its data from. */
record PageRoutes(
    LocalBroker local,
    RecordSchemas schemas,
    LayoutCache layouts,
    ConcurrentMap<String, LagTrend> trends,
    Executor workers,
    Executor callers) {
  private static final String API = "/dashboard/api/";
  private static final RouteRule VIEW = RouteRule.cluster(DESCRIBE);
  private static final int DEFAULT_RECORDS = 25;
  private static final int MAX_RECORDS = 1_000;

  /**
   * A page's data.
   *
   * @param gaps the reasons why it is incomplete
   * @param partitions the size of the cluster, which sets how often the page polls; 0 for a user
   *     who may not describe the cluster
   */
  record Envelope(Object data, List<String> gaps, boolean stale, int partitions) {}

  record Request(
      Parameters parameters,
      ClusterLayout layout,
      boolean stale,
      BrokerCalls calls,
      Viewer viewer,
      RecordSchemas schemas) {
    HttpCall call() {
      return viewer.call();
    }

    String filter() {
      return parameters.text("filter", "");
    }

    int page() {
      return page("page");
    }

    int page(String name) {
      return parameters.number(name, 0, Integer.MAX_VALUE, 0);
    }

    boolean showsAborted() {
      return parameters.choice("aborted", "hide", "show").equals("show");
    }

    int maxRecords() {
      return parameters.number("max-records", 1, MAX_RECORDS, DEFAULT_RECORDS);
    }

    TopicPages topics() {
      return new TopicPages(layout, calls, viewer);
    }

    GroupPages groups() {
      return new GroupPages(layout, calls, viewer);
    }

    SchemaPages subjects() {
      return new SchemaPages(layout, schemas, call());
    }

    /** Null if this broker has no registry. */
    @Nullable SchemaDecoding decoding() {
      return schemas.registry().isOn() ? schemas.decoding(call()).asText() : null;
    }

    LostTailPages lostTails() {
      return new LostTailPages(layout, calls);
    }

    HttpReply reply(Object data) {
      int partitions = viewer.mayDescribeCluster() ? layout.totals().partitions() : 0;
      return JsonReply.of(new Envelope(data, calls.gaps(), stale, partitions));
    }
  }

  List<Route> routes() {
    return List.of(
        filteredPage("topics", in -> in.topics().list(in.filter(), in.page()), "filter", "page"),
        filteredPage("topic", in -> in.topics().describe(in.parameters().text("name")), "name"),
        filteredPage(
            "topic-partitions",
            in -> in.topics().partitions(in.parameters().text("name"), in.page()),
            "name",
            "page"),
        filteredPage("group-list", PageRoutes::groups, "filter", "page", "sort"),
        filteredPage(
            "group",
            in ->
                in.groups().describe(in.parameters().text("id"), in.page(), in.page("member-page")),
            "id",
            "page",
            "member-page"),
        Route.get(
            API + "groups",
            SAME_ORIGIN,
            RouteRule.FILTERED,
            onWorker(in -> JsonReply.of(in.groups().byLag("")))),
        page("nodes", in -> new NodesPage(in.layout(), in.calls(), callers).describe()),
        filteredPage(
            "transactions",
            in ->
                new TransactionsPage(in.layout(), in.calls(), in.viewer())
                    .list(in.filter(), in.page()),
            "filter",
            "page"),
        filteredPage(
            "subjects", in -> in.subjects().list(in.filter(), in.page()), "filter", "page"),
        filteredPage(
            "subject", in -> in.subjects().describe(in.parameters()), "name", "version", "compare"),
        filteredPage("schema-usage", in -> in.subjects().usage(in.parameters().text("id")), "id"),
        page("moves", in -> MovesPage.of(in.layout(), in.calls(), in.page()), "page"),
        page("links", in -> links(in).list(in.page()), "page"),
        page(
            "link",
            in -> links(in).describe(in.parameters().text("name"), in.filter(), in.page()),
            "name",
            "filter",
            "page"),
        page("lost-tails", in -> in.lostTails().list(in.filter(), in.page()), "filter", "page"),
        Route.get(
            API + "lost-records",
            LOOPBACK,
            VIEW,
            onWorker(PageRoutes::lostRecords),
            "broker",
            "topic",
            "partition",
            "name",
            "offset",
            "encoding",
            "max-records"),
        // POST, since the positions of many partitions do not fit in a request line.
        Route.post(
            API + "cursor",
            RouteRule.topic(READ, Parameters::topic),
            onWorker(PageRoutes::cursor),
            "topic",
            "partition",
            "offset",
            "timestamp",
            "direction",
            "search",
            "aborted",
            "max-records"),
        Route.get(
            API + "records",
            LOOPBACK,
            RouteRule.topic(READ, Parameters::topic),
            onWorker(PageRoutes::records),
            "topic",
            "partition",
            "offset",
            "timestamp",
            "aborted",
            "max-records"));
  }

  private static Page<GroupPages.Row> groups(Request in) {
    return in.parameters().choice("sort", "name", "lag").equals("lag")
        ? Page.of(in.groups().byLag(in.filter()), in.page())
        : in.groups().byName(in.filter(), in.page());
  }

  private LinkPages links(Request in) {
    return new LinkPages(in.layout(), in.calls(), in.viewer(), trends);
  }

  private static HttpReply cursor(Request in) {
    HttpReply reply = JsonReply.of(new CursorStep(in).run());
    in.call().reserve(reply.body().length);
    return reply;
  }

  private static HttpReply records(Request in) {
    return new RecordsPage(in.layout(), in.calls())
        .read(in.parameters(), in.maxRecords(), in.showsAborted());
  }

  private static HttpReply lostRecords(Request in) {
    Parameters parameters = in.parameters();
    in.viewer().require(READ, ResourceType.TOPIC, parameters.partition().topic());
    return in.lostTails()
        .records(
            (int) parameters.number("broker", 0, Integer.MAX_VALUE),
            parameters.partition(),
            parameters.text("name"),
            parameters.number("offset", 0, Long.MAX_VALUE),
            in.maxRecords(),
            parameters.choice("encoding", "auto", "schema").equals("schema")
                ? in.decoding()
                : null);
  }

  private Route page(String name, Function<Request, Object> data, String... query) {
    return Route.get(
        API + name, SAME_ORIGIN, VIEW, onWorker(in -> in.reply(data.apply(in))), query);
  }

  /** A page that shows each user what their ACLs allow. */
  private Route filteredPage(String name, Function<Request, Object> data, String... query) {
    return Route.get(
        API + name,
        SAME_ORIGIN,
        RouteRule.FILTERED,
        onWorker(in -> in.reply(data.apply(in))),
        query);
  }

  private Route.Handler onWorker(Function<Request, HttpReply> handler) {
    return (call, parameters) ->
        CompletableFuture.supplyAsync(() -> handler.apply(request(call, parameters)), workers);
  }

  Request request(HttpCall call, Parameters parameters) {
    LayoutCache.Current current = layouts.get();
    return new Request(
        parameters,
        current.layout(),
        current.stale(),
        new BrokerCalls(local, call, current.layout(), callers),
        new Viewer(local, call),
        schemas);
  }
}
