package dev.tidemark.schemas.rest;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.node.JsonNodeFactory;
import com.fasterxml.jackson.databind.util.RawValue;
import dev.tidemark.schemas.JsonText;
import dev.tidemark.schemas.RegistryError;
import dev.tidemark.schemas.codec.SchemaSource;
import dev.tidemark.schemas.rest.Access.Operation;
import dev.tidemark.schemas.rest.SchemaLookups.Found;
import dev.tidemark.schemas.store.Deadline;
import dev.tidemark.schemas.store.SchemaStore;
import java.util.List;
import java.util.function.Function;
import java.util.stream.IntStream;
import org.jspecify.annotations.Nullable;

/**
 * Confluent's REST API. It ignores the parameters that it does not know, as clients expect.
 * Thread-safe. Calls block, and throw {@link RegistryException}.
 */
public final class RegistryApi {
  public static final String MEDIA_TYPE = "application/vnd.schemaregistry.v1+json";

  private static final List<Route> ROUTES =
      List.of(
          route("GET", "", call -> JsonText.object()),
          route("GET", "contexts", call -> JsonText.array().add(".")),
          route("GET", "associations/resources/*", call -> JsonText.array()),
          route("GET", "associations/resources/*/*", call -> JsonText.array()),
          route("GET", "schemas", call -> call.lists().schemas()),
          route(
              "GET",
              "schemas/types",
              call -> JsonText.array().add("AVRO").add("JSON").add("PROTOBUF")),
          route("GET", "schemas/ids/*", call -> call.json(call.byId())),
          route("GET", "schemas/guids/*", call -> call.json(call.byId())),
          route("GET", "schemas/ids/*/schema", call -> call.text(call.byId())),
          route("GET", "schemas/ids/*/subjects", call -> call.lists().subjectsOf(call.byIdNow())),
          route("GET", "schemas/ids/*/versions", call -> call.lists().versionsOf(call.byIdNow())),
          route("GET", "subjects", call -> call.lists().subjects()),
          route("POST", "subjects/*", call -> call.schema(1, Operation.DESCRIBE).lookUp()),
          route("DELETE", "subjects/*", call -> call.deletions().deleteSubject()),
          route("GET", "subjects/*/versions", call -> call.lists().versions(call.subject(1))),
          route("POST", "subjects/*/versions", call -> call.schema(1, Operation.WRITE).register()),
          route("GET", "subjects/*/versions/*", call -> call.json(call.version())),
          route(
              "DELETE",
              "subjects/*/versions/*",
              call -> call.deletions().deleteVersion(call.number(3))),
          route("GET", "subjects/*/versions/*/schema", call -> call.text(call.version())),
          route(
              "GET",
              "subjects/*/versions/*/referencedby",
              call -> call.lists().referencing(call.version())),
          route(
              "POST",
              "compatibility/subjects/*/versions",
              call -> call.schema(2, Operation.DESCRIBE).test(null)),
          route(
              "POST",
              "compatibility/subjects/*/versions/*",
              call -> call.schema(2, Operation.DESCRIBE).test(call.number(4))),
          route("GET", "config/?", call -> call.settings().config()),
          route("PUT", "config/?", call -> call.settings().setConfig()),
          route("DELETE", "config/?", call -> call.settings().deleteConfig()),
          route("GET", "mode/?", call -> call.settings().mode()),
          route("PUT", "mode/?", call -> call.settings().setMode()),
          route("DELETE", "mode/?", call -> call.settings().deleteMode()));

  private final SchemaStore store;

  /** In a pattern, {@code *} is any segment, and a final {@code ?} one that may be missing. */
  private record Route(String method, List<String> pattern, Function<Call, JsonNode> handler) {
    boolean matches(List<String> path) {
      boolean isShort = path.size() == pattern.size() - 1 && pattern.get(path.size()).equals("?");
      return (isShort || path.size() == pattern.size())
          && IntStream.range(0, path.size())
              .allMatch(i -> List.of("*", "?", path.get(i)).contains(pattern.get(i)));
    }
  }

  private record Call(SchemaStore store, RegistryRequest request, List<String> path) {
    String subject(int at) {
      return Subject.nameIn(path.get(at));
    }

    int number(int at) {
      return Subject.versionIn(path.get(at));
    }

    SchemaLookups lookups() {
      return new SchemaLookups(store, request.access(), request.deadline());
    }

    Found byId() {
      return lookups().require(path.get(1), path.get(2));
    }

    Found byIdNow() {
      return lookups().current(path.get(1), path.get(2));
    }

    Found version() {
      int version = number(3);
      return lookups()
          .require(store.current(request.deadline()), subject(1), version, request.flag("deleted"));
    }

    JsonNode json(Found found) {
      return VersionJson.of(found.version(), found.state(), request);
    }

    /** The schema itself is the whole response. */
    JsonNode text(Found found) {
      return JsonNodeFactory.instance.rawValueNode(
          new RawValue(json(found).get("schema").asText()));
    }

    ListRoutes lists() {
      return new ListRoutes(store, request);
    }

    DeletionRoutes deletions() {
      return new DeletionRoutes(store, request, subject(1));
    }

    SchemaRoutes schema(int subjectAt, Operation needed) {
      return new SchemaRoutes(store, request, subject(subjectAt), needed);
    }

    SettingRoutes settings() {
      return new SettingRoutes(store, request, path.size() == 1 ? null : subject(1));
    }
  }

  public RegistryApi(SchemaStore store) {
    this.store = store;
  }

  private static Route route(String method, String pattern, Function<Call, JsonNode> handler) {
    return new Route(
        method, pattern.isEmpty() ? List.of() : List.of(pattern.split("/", -1)), handler);
  }

  /** Returns the body of a successful response. */
  public String handle(RegistryRequest request) {
    List<String> path = request.segments();
    List<Route> matching = ROUTES.stream().filter(route -> route.matches(path)).toList();
    for (Route route : matching) {
      if (route.method.equals(request.method())) {
        return route.handler.apply(new Call(store, request, path)).toString();
      }
    }
    throw matching.isEmpty()
        ? RegistryError.NO_ROUTE.because("No such route. This is a schema registry; try /subjects.")
        : RegistryError.WRONG_METHOD.because(
            "This route takes only " + matching.stream().map(Route::method).toList() + ".");
  }

  /**
   * Like {@link #handle}, but returns null for any request that would have to wait for the topic.
   */
  public @Nullable String handleFromMemory(RegistryRequest request) {
    List<String> path = request.segments();
    if (!request.method().equals("GET") || path.size() != 3 || !path.get(0).equals("schemas")) {
      return null;
    }
    Call call = new Call(store, request, path);
    Found found = call.lookups().remembered(path.get(1), path.get(2));
    return found == null ? null : call.json(found).toString();
  }

  /** The schemas that a user may read, for a codec. */
  public SchemaSource source(Access access, Deadline deadline) {
    return new SchemaLookups(store, access, deadline);
  }

  public static String errorBody(int code, String message) {
    return JsonText.object().put("error_code", code).put("message", message).toString();
  }
}
