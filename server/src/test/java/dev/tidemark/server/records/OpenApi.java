package dev.tidemark.server.records;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.ObjectMapper;
import com.fasterxml.jackson.databind.node.ObjectNode;
import com.networknt.schema.SchemaRegistry;
import com.networknt.schema.SpecificationVersion;
import dev.tidemark.server.http.HttpReply;
import dev.tidemark.testing.Http;
import java.io.IOException;
import java.net.http.HttpResponse;
import java.util.Locale;

/** Checks real responses against the shipped OpenAPI document. */
final class OpenApi {
  static final String TEXT =
      new String(HttpReply.resource("", RecordRoutes.class, "openapi.json").body(), UTF_8);
  private static final SchemaRegistry SCHEMAS =
      SchemaRegistry.withDefaultDialect(SpecificationVersion.DRAFT_2020_12);

  private OpenApi() {}

  /** Returns the body, which must be documented for this route and status, field by field. */
  static JsonNode check(HttpResponse<String> response, int status) throws IOException {
    assertThat(response.statusCode()).as(response.body()).isEqualTo(status);
    assertThat(response.headers().firstValue("Cache-Control")).contains("no-store");
    JsonNode document = new ObjectMapper().readTree(TEXT);
    document
        .at("/components/schemas")
        .forEach(schema -> ((ObjectNode) schema).put("additionalProperties", false));
    JsonNode path =
        document
            .get("paths")
            .propertyStream()
            .filter(one ->
                response.uri().getRawPath().matches(one.getKey().replaceAll("\\{\\w+}", "[^/]*")))
            .findFirst()
            .orElseThrow()
            .getValue();
    JsonNode described =
        path.requiredAt(
            "/" + response.request().method().toLowerCase(Locale.ROOT) + "/responses/" + status);
    if (described.has("$ref")) {
      described = document.at(described.get("$ref").asText().substring(1));
    }
    ObjectNode schema = described.requiredAt("/content/application~1json/schema").deepCopy();
    schema.set("$defs", document.at("/components/schemas"));
    JsonNode body = Http.json(response);
    assertThat(
            SCHEMAS
                .getSchema(schema.toString().replace("#/components/schemas/", "#/$defs/"))
                .validate(body))
        .isEmpty();
    return body;
  }
}
