package dev.tidemark.server.dashboard;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.node.ObjectNode;
import dev.tidemark.schemas.rest.Access;
import dev.tidemark.server.http.HttpCall;
import dev.tidemark.server.http.HttpException;
import dev.tidemark.server.http.Parameters;
import dev.tidemark.server.records.RecordSchemas;
import io.netty.handler.codec.http.HttpResponseStatus;
import java.net.URLEncoder;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.function.Supplier;
import java.util.stream.Stream;
import java.util.stream.StreamSupport;
import org.jspecify.annotations.Nullable;

/** The subjects of the schema registry, which applies the user's ACLs itself. */
record SchemaPages(ClusterLayout layout, RecordSchemas schemas, HttpCall user) {
  private static final int MAX_USAGES = 100;

  /** A subject and its latest version. {@code topic} is null unless one has the subject's name. */
  record Row(String subject, String type, int version, int id, @Nullable String topic) {}

  record Version(int version, int id, String type, String schema, JsonNode references) {}

  /**
   * One subject.
   *
   * @param compatibility null for a user who may read the version only as another's reference
   * @param compared null unless the request names a second version
   */
  record Detail(
      List<Integer> versions,
      @Nullable String compatibility,
      @Nullable String topic,
      Version shown,
      @Nullable Version compared) {}

  record Usage(String subject, int version) {}

  Page<Row> list(String filter, int requestedPage) {
    List<String> names =
        items(get("/subjects", ""))
            .map(JsonNode::asText)
            .filter(name -> name.contains(filter))
            .toList();
    Page<String> page = Page.of(names, requestedPage);
    List<Row> rows = new ArrayList<>();
    for (String name : page.rows()) {
      // It may have been deleted since the listing.
      unless(HttpResponseStatus.NOT_FOUND, () -> version(name, "latest"))
          .ifPresent(
              one -> rows.add(new Row(name, one.type(), one.version(), one.id(), topicOf(name))));
    }
    return page.withRows(rows);
  }

  Detail describe(Parameters query) {
    String name = query.text("name");
    if (name.isEmpty()) {
      throw HttpException.invalid("Parameter 'name' is empty. Give a subject.");
    }
    Version shown = version(name, query.has("version") ? number(query, "version") : "latest");
    Version compared = query.has("compare") ? version(name, number(query, "compare")) : null;
    Optional<JsonNode> versions =
        unless(
            HttpResponseStatus.FORBIDDEN,
            () -> get("/subjects/" + encoded(name) + "/versions", ""));
    if (versions.isEmpty()) {
      return new Detail(List.of(shown.version()), null, null, shown, compared);
    }
    return new Detail(
        items(versions.get()).map(JsonNode::asInt).toList(),
        get("/config/" + encoded(name), "defaultToGlobal=true").path("compatibilityLevel").asText(),
        topicOf(name),
        shown,
        compared);
  }

  /** The versions that have a schema, given its id or GUID. Equal schemas share those. */
  List<Usage> usage(String idOrGuid) {
    String id =
        idOrGuid.matches("\\d+")
            ? idOrGuid
            : get("/schemas/guids/" + encoded(idOrGuid), "").path("id").asText();
    return items(get("/schemas/ids/" + id + "/versions", "limit=" + MAX_USAGES))
        .map(one -> new Usage(one.path("subject").asText(), one.path("version").asInt()))
        .toList();
  }

  private static String number(Parameters query, String name) {
    return String.valueOf(query.number(name, 1, Integer.MAX_VALUE));
  }

  private Version version(String subject, String version) {
    JsonNode found = get("/subjects/" + encoded(subject) + "/versions/" + version, "");
    return new Version(
        found.path("version").asInt(),
        found.path("id").asInt(),
        found.path("schemaType").asText("AVRO"),
        found.path("schema").asText(),
        ((ObjectNode) found).withArray("references"));
  }

  /** Whoever may describe the subject may describe this topic. */
  private @Nullable String topicOf(String subject) {
    String topic = Access.topicOf(subject);
    return layout.partitionsOf(topic).findAny().isPresent() ? topic : null;
  }

  private JsonNode get(String path, String query) {
    return JsonReply.parse(
        schemas.registry().get().get(user, path, query).getBytes(StandardCharsets.UTF_8));
  }

  private static String encoded(String segment) {
    return URLEncoder.encode(segment, StandardCharsets.UTF_8).replace("+", "%20");
  }

  private static Stream<JsonNode> items(JsonNode array) {
    return StreamSupport.stream(array.spliterator(), false);
  }

  private static <T> Optional<T> unless(HttpResponseStatus tolerated, Supplier<T> request) {
    try {
      return Optional.of(request.get());
    } catch (HttpException e) {
      if (e.status() != tolerated.code()) {
        throw e;
      }
      return Optional.empty();
    }
  }
}
