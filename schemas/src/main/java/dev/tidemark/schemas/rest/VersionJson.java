package dev.tidemark.schemas.rest;

import static java.util.Objects.requireNonNullElse;

import com.fasterxml.jackson.databind.node.ObjectNode;
import dev.tidemark.schemas.store.SchemaState;
import dev.tidemark.schemas.store.StoredVersion;

/** A version as the responses show it. */
final class VersionJson {
  private VersionJson() {}

  static ObjectNode of(StoredVersion version, SchemaState state, RegistryRequest request) {
    ObjectNode json =
        version
            .toJson()
            .retain(
                "subject",
                "version",
                "id",
                "schemaType",
                "references",
                "metadata",
                "ruleSet",
                "deleted");
    String serialized =
        request.parameter("format").equals("serialized")
            ? version.schema().parse(state).serialized()
            : null;
    return json.put("guid", version.schema().guid().toString())
        .put("schema", requireNonNullElse(serialized, version.schema().text().text()));
  }
}
