package dev.tidemark.schemas.rest;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.node.IntNode;
import com.fasterxml.jackson.databind.node.TextNode;
import dev.tidemark.schemas.JsonText;
import dev.tidemark.schemas.store.SchemaState;
import dev.tidemark.schemas.store.SchemaStore;
import dev.tidemark.schemas.store.StoredVersion;
import java.util.TreeMap;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/**
 * The routes that list subjects, versions or ids. They leave out what the user may not describe.
 */
record ListRoutes(SchemaStore store, RegistryRequest request) {
  /** The texts of a longer list would not fit into a response. */
  private static final int MAX_SCHEMAS = 1_000;

  JsonNode subjects() {
    SchemaState state = store.current(request.deadline());
    return list(
        visible(state, prefixed(state))
            .map(StoredVersion::subject)
            .distinct()
            .map(TextNode::valueOf));
  }

  JsonNode schemas() {
    SchemaState state = store.current(request.deadline());
    Stream<StoredVersion> all = visible(state, prefixed(state));
    if (request.flag("latestOnly")) {
      all =
          all
              .collect(
                  Collectors.toMap(
                      StoredVersion::subject, one -> one, (older, newer) -> newer, TreeMap::new))
              .values()
              .stream();
    }
    return JsonText.array()
        .addAll(
            request
                .page(all)
                .limit(MAX_SCHEMAS)
                .map(one -> VersionJson.of(one, state, request))
                .toList());
  }

  private Stream<StoredVersion> prefixed(SchemaState state) {
    String prefix = request.parameter("subjectPrefix").replaceFirst("^:[*.]:", "");
    return state.all().filter(one -> one.subject().startsWith(prefix));
  }

  JsonNode versions(String name) {
    request.access().require(Access.Operation.DESCRIBE, Access.topicOf(name));
    boolean onlyDeleted = request.flag("deletedOnly");
    return list(
        new Subject(store.current(request.deadline()), name)
            .requireVersions(onlyDeleted || request.flag("deleted")).stream()
                .filter(one -> one.isDeleted() || !onlyDeleted)
                .map(one -> IntNode.valueOf(one.version())));
  }

  JsonNode referencing(SchemaLookups.Found target) {
    return list(
        visible(target.state(), target.state().referencing(target.version()))
            .map(StoredVersion::id)
            .sorted()
            .distinct()
            .map(IntNode::valueOf));
  }

  JsonNode subjectsOf(SchemaLookups.Found schema) {
    return list(holders(schema).map(StoredVersion::subject).distinct().map(TextNode::valueOf));
  }

  JsonNode versionsOf(SchemaLookups.Found schema) {
    return list(
        holders(schema)
            .map(one ->
                JsonText.object().put("subject", one.subject()).put("version", one.version())));
  }

  private Stream<StoredVersion> holders(SchemaLookups.Found schema) {
    return visible(schema.state(), schema.state().withId(schema.version().id()));
  }

  private Stream<StoredVersion> visible(SchemaState state, Stream<StoredVersion> versions) {
    boolean onlyDeleted = request.flag("deletedOnly");
    boolean withDeleted = request.flag("deleted");
    return new Visibility(state, request.access())
            .filter(
                versions.filter(
                    one -> onlyDeleted ? one.isDeleted() : withDeleted || !one.isDeleted()))
            .stream();
  }

  private JsonNode list(Stream<? extends JsonNode> items) {
    return JsonText.array().addAll(request.page(items).toList());
  }
}
