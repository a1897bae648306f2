package dev.tidemark.cli.schema;

import com.fasterxml.jackson.databind.JsonNode;
import dev.tidemark.cli.common.CommandException;
import dev.tidemark.schemas.JsonText;
import dev.tidemark.schemas.client.RegistryClient;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

/** {@code tidemark schema delete}. */
@Command(
    name = "delete",
    description = "Deletes a subject or one version softly, so that its records stay readable.")
final class SchemaDeleteCommand extends RegistryCommand {
  @Parameters(index = "0", paramLabel = "SUBJECT", description = "The subject.")
  String subject = "";

  @Parameters(
      index = "1",
      paramLabel = "VERSION",
      arity = "0..1",
      description = "Only this version.")
  @Nullable Integer version;

  @Option(
      names = "--permanent",
      description =
          "Remove what is soft-deleted for good. Records with its ids may become unreadable.")
  boolean isPermanent;

  @Override
  void run(RegistryClient client) throws CommandException {
    JsonNode deleted =
        client.send(
            "DELETE",
            pathOf(subject)
                + (version == null ? "" : "/versions/" + version)
                + "?permanent="
                + isPermanent,
            null);
    JsonNode versions = deleted.isArray() ? deleted : JsonText.array().add(deleted);
    output.print(
        versions,
        () ->
            printLine(
                "%s %s %s of %s."
                    .formatted(
                        isPermanent ? "Permanently deleted" : "Soft-deleted",
                        versions.size() == 1 ? "version" : "versions",
                        versions
                            .valueStream()
                            .map(JsonNode::asText)
                            .collect(Collectors.joining(", ")),
                        subject)));
  }
}
