package dev.tidemark.cli.schema;

import com.fasterxml.jackson.databind.JsonNode;
import dev.tidemark.cli.common.CommandException;
import dev.tidemark.cli.common.TextTable;
import dev.tidemark.schemas.JsonText;
import dev.tidemark.schemas.SchemaReference;
import dev.tidemark.schemas.SchemaText;
import dev.tidemark.schemas.client.RegistryClient;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

/** {@code tidemark schema get}. */
@Command(name = "get", description = "Prints a schema, in the form that 'schema register' reads.")
final class SchemaGetCommand extends RegistryCommand {
  @Parameters(index = "0", paramLabel = "SUBJECT", arity = "0..1", description = "The subject.")
  @Nullable String subject;

  @Parameters(
      index = "1",
      paramLabel = "VERSION",
      arity = "0..1",
      description = "The version. Default: the latest.")
  @Nullable Integer version;

  @Option(
      names = "--id",
      paramLabel = "ID",
      description = "The id that a record carries, instead of a subject.")
  @Nullable Integer id;

  @Override
  void run(RegistryClient client) throws CommandException {
    if ((subject == null) == (id == null)) {
      throw CommandException.usage("give either a subject or --id");
    }
    JsonNode found =
        client.get(
            subject == null
                ? "/schemas/ids/" + id
                : pathOf(subject)
                    + "/versions/"
                    + (version == null ? "latest" : version + "?deleted=true"));
    output.print(found, () -> print(SchemaText.from(found)));
  }

  private static void print(SchemaText schema) {
    String text = schema.text();
    try {
      text = JsonText.parse(text).toPrettyString();
    } catch (IllegalArgumentException expected) {
      // Protobuf is printed as it is.
    }
    text.lines().forEach(line -> System.out.println(line.replaceAll("[\\p{Cc}&&[^\\t]]", "?")));
    for (SchemaReference one : schema.references()) {
      System.err.println(
          TextTable.escape(
              "Needs --reference %s=%s:%d".formatted(one.name(), one.subject(), one.version())));
    }
  }
}
