package dev.tidemark.schemas.store;

import static java.nio.charset.StandardCharsets.UTF_8;

import dev.tidemark.schemas.RegistryError;
import dev.tidemark.schemas.RegistryException;
import dev.tidemark.schemas.SchemaText;
import dev.tidemark.schemas.codec.SchemaParser;
import dev.tidemark.schemas.format.Guarded;
import dev.tidemark.schemas.format.ParsedSchema;
import java.lang.ref.SoftReference;
import java.nio.ByteBuffer;
import java.security.MessageDigest;
import java.security.NoSuchAlgorithmException;
import java.util.HashSet;
import java.util.UUID;
import org.jspecify.annotations.Nullable;

/** A schema's text, which is parsed only when a request needs that. Thread-safe. */
public final class StoredSchema {
  private final SchemaText text;
  private final UUID guid;
  private volatile @Nullable SoftReference<ParsedSchema> parsed;
  private volatile @Nullable Digests digests;

  /** Stand for the parsed schema in comparisons, and stay when memory is short. */
  private record Digests(UUID identity, UUID normalized) {}

  StoredSchema(SchemaText text, UUID guid) {
    this.text = text;
    this.guid = guid;
  }

  /** A schema that is about to be stored. */
  public static StoredSchema of(SchemaText text) {
    return new StoredSchema(text, text.guid());
  }

  public SchemaText text() {
    return text;
  }

  public UUID guid() {
    return guid;
  }

  /** Throws {@link RegistryException} if it is invalid, as one from another registry may be. */
  public ParsedSchema parse(SchemaState state) {
    SoftReference<ParsedSchema> cached = parsed;
    ParsedSchema schema = cached == null ? null : cached.get();
    if (schema == null) {
      schema = SchemaParser.parse(text, state::resolve);
      parsed = new SoftReference<>(schema);
    }
    return schema;
  }

  /**
   * Whether both mean the same. Other registries print schemas differently, so texts cannot tell.
   */
  public boolean matches(StoredSchema other, boolean normalize, SchemaState state) {
    if (text.equals(other.text)) {
      return true;
    }
    if (!text.type().equals(other.text.type())
        || !new HashSet<>(text.references()).equals(new HashSet<>(other.text.references()))) {
      return false;
    }
    try {
      Digests own = digests(state);
      Digests others = other.digests(state);
      return own.identity.equals(others.identity)
          || (normalize && own.normalized.equals(others.normalized));
    } catch (RegistryException invalid) {
      return false;
    }
  }

  private Digests digests(SchemaState state) {
    Digests known = digests;
    if (known == null) {
      ParsedSchema schema = parse(state);
      known =
          Guarded.call(
              RegistryError.INVALID_SCHEMA,
              "Invalid schema",
              () -> new Digests(digest(schema.identity()), digest(schema.normalizedText())));
      digests = known;
    }
    return known;
  }

  private static UUID digest(String text) throws NoSuchAlgorithmException {
    ByteBuffer digest =
        ByteBuffer.wrap(MessageDigest.getInstance("SHA-256").digest(text.getBytes(UTF_8)));
    return new UUID(digest.getLong(), digest.getLong());
  }
}
