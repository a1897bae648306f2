package dev.tidemark.cli.schema;

import com.fasterxml.jackson.databind.JsonNode;
import dev.tidemark.cli.common.CommandException;
import dev.tidemark.cli.common.TextTable;
import dev.tidemark.schemas.client.RegistryClient;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;

/** {@code tidemark schema check}. */
@Command(
    name = "check",
    description =
        "Tests whether a subject would accept a schema, and exits with 1 if not. It changes nothing.")
final class SchemaCheckCommand extends RegistryCommand {
  @Mixin SchemaFile schema = new SchemaFile();

  @Override
  void run(RegistryClient client) throws CommandException {
    JsonNode verdict =
        client.send(
            "POST",
            "/compatibility"
                + pathOf(schema.subject)
                + "/versions?verbose=true&normalize="
                + schema.normalizes,
            schema.body(client));
    warnIfNew(client, schema.subject);
    boolean isCompatible = verdict.path("is_compatible").asBoolean();
    output.print(
        verdict,
        () -> {
          if (isCompatible) {
            printLine("The schema is compatible with " + schema.subject + ".");
          }
          verdict.path("messages").forEach(one -> printLine(one.asText()));
        });
    if (!isCompatible) {
      throw CommandException.failed(
          "the schema is incompatible with %s; change it, or choose another level with 'tidemark schema config'"
              .formatted(TextTable.escape(schema.subject)));
    }
  }
}
