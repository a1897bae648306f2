package dev.tidemark.schemas.rest;

import dev.tidemark.schemas.RegistryError;
import dev.tidemark.schemas.RegistryException;
import dev.tidemark.schemas.codec.SchemaSource;
import dev.tidemark.schemas.store.SchemaState;
import dev.tidemark.schemas.store.StoredSchema;
import dev.tidemark.schemas.store.StoredVersion;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/** One subject in one state. Its lookups throw the errors that clients expect. */
record Subject(SchemaState state, String name) {
  private static final int MAX_NAME_CHARS = 1_000;
  private static final String DEFAULT_CONTEXT = ":.:";

  /** Checks a name from a request. */
  static String nameIn(String given) {
    String name =
        given.startsWith(DEFAULT_CONTEXT) ? given.substring(DEFAULT_CONTEXT.length()) : given;
    if (name.startsWith(":.")) {
      throw RegistryError.INVALID_SUBJECT.because(
          "Contexts are not supported. Leave the prefix ':.' out of the subject.");
    }
    if (name.isEmpty()
        || name.length() > MAX_NAME_CHARS
        || name.chars().anyMatch(c -> Character.isISOControl(c) || c == '\uFFFD')) {
      throw RegistryError.INVALID_SUBJECT.because(
          "A subject has 1 to %d characters in UTF-8, and no control characters."
              .formatted(MAX_NAME_CHARS));
    }
    return name;
  }

  /** Returns a positive number, or {@link SchemaSource#LATEST}. */
  static int versionIn(String given) {
    if (given.equalsIgnoreCase("latest") || given.equals("-1")) {
      return SchemaSource.LATEST;
    }
    if (!given.matches("\\d{1,10}")
        || Long.parseLong(given) == 0
        || Long.parseLong(given) > Integer.MAX_VALUE) {
      throw RegistryError.INVALID_VERSION.because(
          "Invalid version '" + given + "'. Use a number from 1, or 'latest'.");
    }
    return Integer.parseInt(given);
  }

  /** Oldest first. */
  List<StoredVersion> versions(boolean withDeleted) {
    return state.versions(name).filter(one -> withDeleted || !one.isDeleted()).toList();
  }

  List<StoredVersion> requireVersions(boolean withDeleted) {
    List<StoredVersion> versions = versions(withDeleted);
    if (versions.isEmpty()) {
      throw RegistryError.SUBJECT_NOT_FOUND.because("Subject '" + name + "' not found.");
    }
    return versions;
  }

  @Nullable StoredVersion find(int version, boolean withDeleted) {
    if (version == SchemaSource.LATEST) {
      List<StoredVersion> versions = versions(withDeleted);
      return versions.isEmpty() ? null : versions.get(versions.size() - 1);
    }
    StoredVersion found = state.version(name, version);
    return found != null && (withDeleted || !found.isDeleted()) ? found : null;
  }

  StoredVersion require(int version, boolean withDeleted) {
    StoredVersion found = find(version, withDeleted);
    if (found == null) {
      List<StoredVersion> _ = requireVersions(withDeleted);
      throw versionNotFound(version);
    }
    return found;
  }

  RegistryException versionNotFound(int version) {
    return RegistryError.VERSION_NOT_FOUND.because(
        "Version %d of subject '%s' not found.".formatted(version, name));
  }

  /**
   * The version with this schema: one with the same text, or else the newest that means the same.
   */
  @Nullable StoredVersion holding(StoredSchema schema, boolean normalize, boolean withDeleted) {
    List<StoredVersion> versions = new ArrayList<>(versions(withDeleted));
    Collections.reverse(versions);
    return Stream.concat(
            versions.stream().filter(one -> one.schema().text().equals(schema.text())),
            versions.stream().filter(one -> one.schema().matches(schema, normalize, state)))
        .findFirst()
        .orElse(null);
  }
}
