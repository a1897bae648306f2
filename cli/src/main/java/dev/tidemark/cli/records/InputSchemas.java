package dev.tidemark.cli.records;

import static java.nio.charset.StandardCharsets.UTF_8;

import dev.tidemark.cli.common.BootstrapOptions;
import dev.tidemark.cli.common.CommandException;
import dev.tidemark.cli.common.TextTable;
import dev.tidemark.cli.schema.RegistryOptions;
import dev.tidemark.schemas.RegistryException;
import dev.tidemark.schemas.codec.RecordCodec;
import java.nio.ByteBuffer;
import java.nio.charset.CharacterCodingException;
import java.util.HashMap;
import java.util.Map;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;

/** The options of {@code produce} that encode JSON by a schema. */
final class InputSchemas {
  @Option(
      names = "--value-schema",
      paramLabel = "SUBJECT",
      description = "Take each value as JSON, and encode it by the subject's latest schema.")
  @Nullable String valueSubject;

  @Option(names = "--key-schema", paramLabel = "SUBJECT", description = "The same for each key.")
  @Nullable String keySubject;

  @Option(
      names = "--value-message",
      paramLabel = "NAME",
      description = "The values' Protobuf message. Default: the schema's first.")
  @Nullable String valueMessage;

  @Option(names = "--key-message", paramLabel = "NAME", description = "The same for the keys.")
  @Nullable String keyMessage;

  @Mixin RegistryOptions registry = new RegistryOptions();

  /** For the "key" and the "value", by the Protobuf message that a line names; "" if none. */
  private final Map<String, Function<String, Function<String, byte[]>>> encoders = new HashMap<>();

  void connect(BootstrapOptions bootstrap) throws CommandException {
    if ((keyMessage != null && keySubject == null)
        || (valueMessage != null && valueSubject == null)) {
      throw CommandException.usage(
          "--key-message needs --key-schema, and --value-message needs --value-schema");
    }
    if (keySubject == null && valueSubject == null) {
      if (registry.isGiven()) {
        throw CommandException.usage("--registry needs --value-schema or --key-schema");
      }
      return;
    }
    RecordCodec codec = new RecordCodec(registry.client(bootstrap));
    if (keySubject != null) {
      encoders.put("key", byMessage(codec, keySubject, keyMessage));
    }
    if (valueSubject != null) {
      encoders.put("value", byMessage(codec, valueSubject, valueMessage));
    }
  }

  private static Function<String, Function<String, byte[]>> byMessage(
      RecordCodec codec, String subject, @Nullable String given) {
    Map<String, Function<String, byte[]>> known =
        new HashMap<>(Map.of("", codec.encoder(subject, given)));
    return named ->
        known.computeIfAbsent(given == null ? named : "", one -> codec.encoder(subject, one));
  }

  /** Whether the "key" or "value" has a schema. */
  boolean encodes(String part) {
    return encoders.containsKey(part);
  }

  /** Returns the bytes as they are if that part has no schema. */
  byte @Nullable [] encode(String part, byte @Nullable [] json) throws InvalidLineException {
    return encode(part, json, "");
  }

  /** The option's Protobuf message wins over the one that the line names. */
  byte @Nullable [] encode(String part, byte @Nullable [] json, String message)
      throws InvalidLineException {
    var encoder = encoders.get(part);
    if (encoder == null || json == null) {
      return json;
    }
    try {
      return encoder
          .apply(message)
          .apply(UTF_8.newDecoder().decode(ByteBuffer.wrap(json)).toString());
    } catch (CharacterCodingException e) {
      throw new InvalidLineException("has a " + part + " that is not UTF-8", "convert the input");
    } catch (RegistryException e) {
      throw new InvalidLineException(
          "has a %s that %s"
              .formatted(
                  part,
                  TextTable.escape(
                      e.getMessage().replaceFirst("^It ", "").replaceFirst("\\.$", ""))),
          "see the schema with 'tidemark schema get'");
    }
  }
}
