package dev.tidemark.schemas.rest;

import dev.tidemark.schemas.RegistryError;
import dev.tidemark.schemas.RegistryException;
import dev.tidemark.schemas.SchemaText;
import dev.tidemark.schemas.codec.SchemaSource;
import dev.tidemark.schemas.store.Deadline;
import dev.tidemark.schemas.store.SchemaState;
import dev.tidemark.schemas.store.SchemaStore;
import dev.tidemark.schemas.store.StoredVersion;
import java.util.List;
import java.util.UUID;
import java.util.function.Function;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/** Finds single schemas for one user. Known ids are served from memory, also without a leader. */
record SchemaLookups(SchemaStore store, Access access, Deadline deadline) implements SchemaSource {
  /** A version, and the state in which it was found. */
  record Found(StoredVersion version, SchemaState state) {}

  static Function<SchemaState, Stream<StoredVersion>> holders(String kind, String name) {
    if (kind.equals("ids")
        && name.matches("\\d{1,10}")
        && Long.parseLong(name) <= Integer.MAX_VALUE) {
      return state -> state.withId(Integer.parseInt(name));
    }
    if (kind.equals("guids")
        && name.matches("\\p{XDigit}{8}(-\\p{XDigit}{4}){3}-\\p{XDigit}{12}")) {
      return state -> state.withGuid(UUID.fromString(name));
    }
    return state -> Stream.empty();
  }

  /** Null if only a current state can tell. */
  @Nullable Found remembered(String kind, String name) {
    try {
      return find(store.remembered(), kind, name);
    } catch (RegistryException denied) {
      return null; // a subject that the user may describe may have registered it since
    }
  }

  /** {@code kind} is {@code ids} or {@code guids}. */
  Found require(String kind, String name) {
    Found known = remembered(kind, name);
    return known != null ? known : current(kind, name);
  }

  Found current(String kind, String name) {
    Found found = find(store.current(deadline), kind, name);
    if (found == null) {
      throw RegistryError.SCHEMA_NOT_FOUND.because("Schema " + name + " not found.");
    }
    return found;
  }

  private @Nullable Found find(SchemaState state, String kind, String name) {
    List<StoredVersion> holders = holders(kind, name).apply(state).toList();
    return holders.isEmpty()
        ? null
        : new Found(new Visibility(state, access).anyOf(holders), state);
  }

  Found require(SchemaState state, String name, int version, boolean withDeleted) {
    Subject subject = new Subject(state, name);
    new Visibility(state, access).requireVersion(name, subject.find(version, withDeleted));
    return new Found(subject.require(version, withDeleted), state);
  }

  @Override
  public SchemaText byId(int id) {
    return require("ids", Integer.toString(id)).version.schema().text();
  }

  @Override
  public SchemaText byGuid(UUID guid) {
    return require("guids", guid.toString()).version.schema().text();
  }

  @Override
  public Registered version(String subject, int version) {
    SchemaState known = store.remembered();
    SchemaState state = known.version(subject, version) != null ? known : store.current(deadline);
    StoredVersion found = require(state, subject, version, version != LATEST).version;
    return new Registered(found.id(), found.schema().text());
  }
}
