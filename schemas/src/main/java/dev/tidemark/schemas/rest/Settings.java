package dev.tidemark.schemas.rest;

import static java.util.Objects.requireNonNullElse;

import com.fasterxml.jackson.databind.node.ObjectNode;
import dev.tidemark.schemas.JsonText;
import dev.tidemark.schemas.RegistryError;
import dev.tidemark.schemas.store.SchemaState;
import dev.tidemark.schemas.store.StoreKey;
import java.util.Arrays;
import org.jspecify.annotations.Nullable;

/**
 * The config and the mode that apply to a subject.
 *
 * @param subject null for the global ones
 */
record Settings(SchemaState state, @Nullable String subject) {
  static final String LEVEL = "compatibilityLevel";
  static final String NORMALIZE = "normalize";
  static final String MODE = "mode";

  /**
   * What may change. The global READONLY_OVERRIDE applies also to subjects with a mode of their
   * own.
   */
  enum Mode {
    READWRITE,
    READONLY,
    READONLY_OVERRIDE,
    IMPORT
  }

  /** The subject's own fields, then the global ones, then the default level. */
  ObjectNode config() {
    ObjectNode config = JsonText.object().put(LEVEL, CompatibilityLevel.BACKWARD.name());
    for (ObjectNode stored :
        Arrays.asList(own(StoreKey.CONFIG, null), own(StoreKey.CONFIG, subject))) {
      if (stored != null) {
        config.setAll(stored);
      }
    }
    return config;
  }

  /** A stored config or mode, without its name and its nulls. */
  @Nullable ObjectNode own(String type, @Nullable String name) {
    ObjectNode stored = state.setting(StoreKey.of(type, name));
    if (stored != null) {
      stored.removeNulls().remove("subject");
    }
    return stored;
  }

  CompatibilityLevel level() {
    return CompatibilityLevel.named(config().get(LEVEL).asText());
  }

  boolean normalizes() {
    return config().path(NORMALIZE).asBoolean();
  }

  Mode mode() {
    Mode global = requireNonNullElse(modeOf(null), Mode.READWRITE);
    return global == Mode.READONLY_OVERRIDE ? global : requireNonNullElse(modeOf(subject), global);
  }

  /** A mode that only another registry knows allows no change. */
  private @Nullable Mode modeOf(@Nullable String name) {
    ObjectNode stored = own(StoreKey.MODE, name);
    return stored == null
        ? null
        : Arrays.stream(Mode.values())
            .filter(one -> one.name().equals(stored.path(MODE).asText()))
            .findFirst()
            .orElse(Mode.READONLY);
  }

  void requireWritable() {
    if (mode() == Mode.READONLY || mode() == Mode.READONLY_OVERRIDE) {
      throw RegistryError.NOT_PERMITTED.because(
          "%s is in the mode %s. Set READWRITE with 'tidemark schema config'."
              .formatted(subject == null ? "The registry" : "Subject '" + subject + "'", mode()));
    }
  }
}
