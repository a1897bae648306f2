package dev.tidemark.cli.schema;

import com.fasterxml.jackson.databind.JsonNode;
import dev.tidemark.cli.common.CommandException;
import dev.tidemark.schemas.client.RegistryClient;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;

/** {@code tidemark schema register}. */
@Command(name = "register", description = "Adds a schema to a subject, unless it is there already.")
final class SchemaRegisterCommand extends RegistryCommand {
  @Mixin SchemaFile schema = new SchemaFile();

  @Override
  void run(RegistryClient client) throws CommandException {
    JsonNode added =
        client.send(
            "POST",
            pathOf(schema.subject) + "/versions?normalize=" + schema.normalizes,
            schema.body(client));
    output.print(
        added,
        () ->
            printLine(
                "%s has this schema%s, with the id %s."
                    .formatted(
                        schema.subject,
                        added.has("version") ? " as version " + added.get("version") : "",
                        added.path("id"))));
  }
}
