package dev.tidemark.cli.schema;

import static java.nio.charset.StandardCharsets.UTF_8;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.util.RawValue;
import dev.tidemark.cli.common.BootstrapOptions;
import dev.tidemark.cli.common.CommandException;
import dev.tidemark.cli.common.JsonBytes;
import dev.tidemark.cli.common.TextTable;
import dev.tidemark.schemas.RegistryError;
import dev.tidemark.schemas.RegistryException;
import dev.tidemark.schemas.client.RegistryClient;
import dev.tidemark.schemas.codec.RecordCodec;
import java.nio.ByteBuffer;
import java.util.HashSet;
import java.util.Map;
import java.util.Set;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;

/** The options that show keys and values as their schemas decode them. */
public final class DecodeOptions {
  private static final int MAX_WARNINGS = 5;

  @Option(
      names = "--decode",
      description = "Print keys and values that name a registered schema as JSON.")
  boolean decodes;

  @Mixin RegistryOptions registry = new RegistryOptions();

  private final Set<String> warned = new HashSet<>();
  private @Nullable RecordCodec codec;

  /** Finds the last value of a record's header. */
  @FunctionalInterface
  public interface Headers {
    byte @Nullable [] last(String key);
  }

  /** Fails early if the registry does not respond. */
  public void connect(BootstrapOptions bootstrap) throws CommandException {
    if (!decodes && registry.given != null) {
      throw CommandException.usage("--registry needs --decode");
    }
    if (decodes) {
      RegistryClient client = registry.client(bootstrap);
      JsonNode _ = client.get("/schemas/types");
      codec = new RecordCodec(client);
    }
  }

  /** The JSON of the "key" or "value", or else its bytes. */
  public byte @Nullable [] bytes(String part, byte @Nullable [] bytes, Headers headers) {
    try {
      RecordCodec.Decoded decoded = decode(part, bytes, headers);
      return decoded == null ? bytes : decoded.content().json().getBytes(UTF_8);
    } catch (RegistryException e) {
      String reason = reasonOf(e);
      if (warned.size() < MAX_WARNINGS && warned.add(reason)) {
        System.err.println(
            TextTable.escape("Warning: a " + part + " is printed as it is. " + reason));
      }
      return bytes;
    }
  }

  /** Puts the "key" or "value" into a JSON document, with the fields of the HTTP API. */
  public void put(
      Map<String, @Nullable Object> document,
      String part,
      byte @Nullable [] bytes,
      Headers headers) {
    try {
      RecordCodec.Decoded decoded = decode(part, bytes, headers);
      if (decoded != null) {
        document.put(part + "Json", new RawValue(decoded.content().json()));
        document.put(part + "Schema", decoded.schemaFields());
        return;
      }
    } catch (RegistryException e) {
      document.put(part + "Error", reasonOf(e));
    }
    JsonBytes.put(document, part, bytes == null ? null : ByteBuffer.wrap(bytes));
  }

  private RecordCodec.@Nullable Decoded decode(
      String part, byte @Nullable [] bytes, Headers headers) {
    if (codec == null || bytes == null) {
      return null;
    }
    byte[] idHeader = headers.last(RecordCodec.idHeaderOf(part));
    return RecordCodec.namesSchema(bytes, idHeader) ? codec.decode(bytes, idHeader) : null;
  }

  /**
   * An outage ends the command, so that a group does not move past records that it could not show.
   */
  private static String reasonOf(RegistryException failure) {
    if (failure.error() == RegistryError.UNAVAILABLE
        || failure.error() == RegistryError.UNAUTHENTICATED) {
      throw failure;
    }
    return failure.getMessage();
  }
}
