package dev.tidemark.cli.schema;

import com.fasterxml.jackson.databind.JsonNode;
import dev.tidemark.cli.common.CommandException;
import dev.tidemark.cli.common.TextTable;
import dev.tidemark.schemas.JsonText;
import dev.tidemark.schemas.SchemaText;
import dev.tidemark.schemas.client.RegistryClient;
import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

/** {@code tidemark schema list}. */
@Command(
    name = "list",
    description = "Lists the subjects with their latest versions, or all versions of one subject.")
final class SchemaListCommand extends RegistryCommand {
  private static final int PAGE_SIZE = 200;

  @Parameters(paramLabel = "SUBJECT", arity = "0..1", description = "List this subject's versions.")
  @Nullable String subject;

  @Option(names = "--deleted", description = "Include what is soft-deleted.")
  boolean withDeleted;

  @Override
  void run(RegistryClient client) throws CommandException {
    List<JsonNode> found = new ArrayList<>();
    String query = "?deleted=" + withDeleted;
    if (subject == null) {
      for (int size = -1; size != 0; ) {
        JsonNode page =
            client.get(
                "/schemas%s&latestOnly=true&limit=%d&offset=%d"
                    .formatted(query, PAGE_SIZE, found.size()));
        page.forEach(one -> found.add(summary(one)));
        size = page.size();
      }
    } else {
      String path = pathOf(subject) + "/versions";
      client
          .get(path + query)
          .forEach(version -> found.add(summary(client.get(path + "/" + version + query))));
    }
    TextTable table = new TextTable("SUBJECT", "VERSION", "ID", "TYPE");
    for (JsonNode one : found) {
      table.add(
          one.get("subject").asText(),
          one.get("version") + (one.get("deleted").asBoolean() ? " (deleted)" : ""),
          one.get("id"),
          one.get("schemaType").asText());
    }
    output.print(found, table::print);
  }

  private static JsonNode summary(JsonNode version) {
    return JsonText.object()
        .put("subject", version.path("subject").asText())
        .put("version", version.path("version").asInt())
        .put("id", version.path("id").asInt())
        .put("schemaType", SchemaText.from(version).type())
        .put("deleted", version.path("deleted").asBoolean());
  }
}
