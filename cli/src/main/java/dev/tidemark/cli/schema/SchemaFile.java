package dev.tidemark.cli.schema;

import com.fasterxml.jackson.databind.JsonNode;
import dev.tidemark.cli.common.CommandException;
import dev.tidemark.cli.common.FailureText;
import dev.tidemark.cli.common.TextTable;
import dev.tidemark.config.EditedText;
import dev.tidemark.schemas.JsonText;
import dev.tidemark.schemas.SchemaReference;
import dev.tidemark.schemas.SchemaText;
import dev.tidemark.schemas.SchemaType;
import dev.tidemark.schemas.client.RegistryClient;
import dev.tidemark.schemas.codec.SchemaParser;
import java.io.IOException;
import java.nio.file.AccessDeniedException;
import java.nio.file.Files;
import java.nio.file.InvalidPathException;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

/** The arguments that give a subject and a schema from a file. */
final class SchemaFile {
  private static final Pattern REFERENCE = Pattern.compile("([^=]+)=(.+?)(?::(\\d{1,9}))?");
  private static final Map<String, SchemaType> BY_EXTENSION =
      Map.of(".avsc", SchemaType.AVRO, ".proto", SchemaType.PROTOBUF);

  @Parameters(
      index = "0",
      paramLabel = "SUBJECT",
      description = "The subject, usually TOPIC-value or TOPIC-key.")
  String subject = "";

  @Parameters(index = "1", paramLabel = "FILE", description = "The schema; - for standard input.")
  String file = "";

  @Option(
      names = "--type",
      paramLabel = "TYPE",
      description = "avro, json or protobuf. Default: by the file's name or content.")
  @Nullable String type;

  @Option(
      names = "--reference",
      paramLabel = "NAME=SUBJECT[:VERSION]",
      description =
          "A registered schema that this one imports or names; may be repeated. Default version: the latest.")
  List<String> references = new ArrayList<>();

  @Option(
      names = "--normalize",
      description = "Ignore the order of fields and attributes where it has no meaning.")
  boolean normalizes;

  JsonNode body(RegistryClient client) throws CommandException {
    String text = read();
    List<SchemaReference> resolved = new ArrayList<>();
    for (String given : references) {
      Matcher parts = REFERENCE.matcher(given);
      if (!parts.matches()) {
        throw CommandException.usage(
            "--reference '"
                + TextTable.escape(given)
                + "' is not of the form NAME=SUBJECT[:VERSION]");
      }
      int version =
          parts.group(3) != null
              ? Integer.parseInt(parts.group(3))
              : client
                  .get(RegistryCommand.pathOf(parts.group(2)) + "/versions/latest")
                  .path("version")
                  .asInt();
      resolved.add(new SchemaReference(parts.group(1), parts.group(2), version));
    }
    SchemaText schema = new SchemaText(typeOf(text).name(), text, resolved);
    SchemaParser.checkSize(schema);
    return schema.writeTo(JsonText.object());
  }

  private String read() throws CommandException {
    try {
      return EditedText.read(file.equals("-") ? System.in : Files.newInputStream(Path.of(file)));
    } catch (NoSuchFileException e) {
      throw CommandException.failed(
          "there is no file " + file + "; give the subject first, and then the schema's file", e);
    } catch (AccessDeniedException e) {
      throw CommandException.failed("this user may not read " + file, e);
    } catch (IOException | InvalidPathException e) {
      throw CommandException.failed("cannot read " + file + ": " + FailureText.of(e), e);
    }
  }

  private SchemaType typeOf(String text) throws CommandException {
    if (type != null) {
      return Arrays.stream(SchemaType.values())
          .filter(one -> one.name().equalsIgnoreCase(type))
          .findFirst()
          .orElseThrow(() -> CommandException.usage("--type is not one of avro, json, protobuf"));
    }
    SchemaType named =
        BY_EXTENSION.get(
            file.substring(Math.max(0, file.lastIndexOf('.'))).toLowerCase(Locale.ROOT));
    if (named != null) {
      return named;
    }
    // Almost any Avro schema is also a JSON Schema that checks nothing, so a guess must be sure.
    if (text.contains("\"$schema\"")
        || (text.contains("\"properties\"") && !text.contains("\"fields\""))) {
      return SchemaType.JSON;
    }
    if (text.contains("\"record\"") && text.contains("\"fields\"")) {
      return SchemaType.AVRO;
    }
    throw CommandException.usage(
        "the schema's type is not clear from its file; give --type avro, json or protobuf");
  }
}
