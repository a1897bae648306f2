package dev.tidemark.cli.schema;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.node.ObjectNode;
import dev.tidemark.cli.common.CommandException;
import dev.tidemark.schemas.JsonText;
import dev.tidemark.schemas.RegistryError;
import dev.tidemark.schemas.RegistryException;
import dev.tidemark.schemas.client.RegistryClient;
import java.util.Locale;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

/** {@code tidemark schema config}. */
@Command(
    name = "config",
    description =
        "Shows or sets the compatibility level and the mode, of a subject or of the registry.")
final class SchemaConfigCommand extends RegistryCommand {
  private static final String DEFAULT = "default";

  @Parameters(
      paramLabel = "SUBJECT",
      arity = "0..1",
      description = "The subject. Default: the whole registry.")
  @Nullable String subject;

  @Option(
      names = "--compatibility",
      paramLabel = "LEVEL",
      description =
          "none, or backward, forward or full with or without _transitive; 'default' removes the setting.")
  @Nullable String level;

  @Option(
      names = "--mode",
      paramLabel = "MODE",
      description = "readwrite, readonly or import; 'default' removes the setting.")
  @Nullable String mode;

  @Option(names = "--force", description = "Allow the mode import although there are schemas.")
  boolean forces;

  @Override
  void run(RegistryClient client) throws CommandException {
    if (level != null && mode != null) {
      throw CommandException.usage(
          "give --compatibility and --mode in separate commands, since the mode decides whether the level may change");
    }
    String scope = subject == null ? "" : pathOf(subject).substring("/subjects".length());
    set(client, "/config" + scope, "compatibility", level);
    set(client, "/mode" + scope + (forces ? "?force=true" : ""), "mode", mode);
    if (subject != null) {
      warnIfNew(client, subject);
    }
    ObjectNode now =
        JsonText.object()
            .put(
                "compatibility",
                client
                    .get("/config" + scope + "?defaultToGlobal=true")
                    .path("compatibilityLevel")
                    .asText())
            .put(
                "mode",
                client.get("/mode" + scope + "?defaultToGlobal=true").path("mode").asText());
    output.print(
        now,
        () ->
            now.properties()
                .forEach(one -> printLine(one.getKey() + "=" + one.getValue().asText())));
  }

  private static void set(
      RegistryClient client, String path, String field, @Nullable String value) {
    if (value == null) {
      return;
    }
    try {
      JsonNode _ =
          value.equalsIgnoreCase(DEFAULT)
              ? client.send("DELETE", path, null)
              : client.send(
                  "PUT",
                  path,
                  JsonText.object().put(field, value.toUpperCase(Locale.ROOT).replace('-', '_')));
    } catch (RegistryException e) {
      if (e.error() != RegistryError.SUBJECT_NOT_FOUND) { // it has the default already
        throw e;
      }
    }
  }
}
