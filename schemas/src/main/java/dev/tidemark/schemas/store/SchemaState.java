package dev.tidemark.schemas.store;

import com.fasterxml.jackson.databind.node.ObjectNode;
import dev.tidemark.schemas.JsonText;
import dev.tidemark.schemas.RegistryError;
import dev.tidemark.schemas.RegistryException;
import dev.tidemark.schemas.SchemaReference;
import dev.tidemark.schemas.SchemaText;
import dev.tidemark.schemas.store.SchemaLog.Entry;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.UUID;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.pcollections.TreePMap;

/**
 * The result of replaying {@code _schemas} up to some record. Immutable, so a request works on one
 * state without a lock. Replaying parses no schema, and no record can make it fail.
 */
public final class SchemaState {
  public static final SchemaState EMPTY = new SchemaState();

  private static final int SETTING_BYTES = 400;
  private static final int MAX_SKIPPED = 20;
  private static final int MAX_QUOTED_CHARS = 120;

  private VersionIndex<String> bySubject = new VersionIndex<>();
  private VersionIndex<Integer> byId = new VersionIndex<>();
  private VersionIndex<UUID> byGuid = new VersionIndex<>();
  private VersionIndex<String> byReference = new VersionIndex<>();

  /** Configs and modes, by the text of their key. */
  private TreePMap<String, String> settings = TreePMap.empty();

  /** The other spellings of a key that have a record. */
  private TreePMap<String, Set<String>> spellings = TreePMap.empty();

  private TreePMap<String, String> skipped = TreePMap.empty();
  private IdMark mark = IdMark.NONE;
  private long heapBytes;

  private SchemaState() {}

  public SchemaState plus(List<Entry> entries) {
    SchemaState next = new SchemaState();
    next.bySubject = bySubject;
    next.byId = byId;
    next.byGuid = byGuid;
    next.byReference = byReference;
    next.settings = settings;
    next.spellings = spellings;
    next.skipped = skipped;
    next.mark = mark;
    next.heapBytes = heapBytes;
    for (Entry entry : entries) {
      try {
        next.apply(entry);
      } catch (IllegalArgumentException | RegistryException e) {
        next.skip(entry, String.valueOf(e.getMessage()));
      }
    }
    return next;
  }

  private void apply(Entry entry) {
    StoreKey key = StoreKey.parse(entry.key());
    if (key.isInContext()) {
      throw new IllegalArgumentException("its subject is in a context");
    }
    ObjectNode value = entry.value() == null ? null : objectIn(entry.value());
    switch (key.type()) {
      case StoreKey.SCHEMA ->
          replace(
              version(String.valueOf(key.subject()), key.version()),
              value == null ? null : StoredVersion.parse(key, value));
      case StoreKey.CONFIG, StoreKey.MODE -> applySetting(key.text(), entry.value());
      case StoreKey.DELETE_SUBJECT -> {
        int last = value == null ? 0 : value.path("version").asInt();
        versions(String.valueOf(key.subject()))
            .filter(one -> one.version() <= last && !one.isDeleted())
            .toList()
            .forEach(one -> replace(one, one.asDeleted()));
      }
      case StoreKey.CLEAR_SUBJECT ->
          (key.subject() == null ? all() : versions(key.subject()))
              .filter(one -> one.isDeleted() && value != null)
              .toList()
              .forEach(one -> replace(one, null));
      case StoreKey.NOOP -> {
        mark = (value == null ? IdMark.NONE : IdMark.parse(value)).atLeast(mark.highestId());
        return;
      }
      default -> throw new IllegalArgumentException("its key type is unknown");
    }
    noteSpelling(key.text(), entry);
    skipped = skipped.isEmpty() ? skipped : skipped.minus(quote(entry));
  }

  private static ObjectNode objectIn(String text) {
    if (JsonText.parse(text) instanceof ObjectNode value) {
      return value;
    }
    throw new IllegalArgumentException("its value is not a JSON object");
  }

  private void replace(@Nullable StoredVersion old, @Nullable StoredVersion version) {
    if (old != null) {
      bySubject = bySubject.minus(old.subject(), old);
      byId = byId.minus(old.id(), old);
      byGuid = byGuid.minus(old.schema().guid(), old);
      for (SchemaReference one : old.schema().text().references()) {
        byReference = byReference.minus(nameOf(one.subject(), one.version()), old);
      }
      heapBytes -= old.heapBytes();
    }
    if (version != null) {
      bySubject = bySubject.plus(version.subject(), version);
      byId = byId.plus(version.id(), version);
      byGuid = byGuid.plus(version.schema().guid(), version);
      for (SchemaReference one : version.schema().text().references()) {
        byReference = byReference.plus(nameOf(one.subject(), one.version()), version);
      }
      heapBytes += version.heapBytes();
      mark = mark.atLeast(version.id());
    }
  }

  private static String nameOf(String subject, int version) {
    return version + "/" + subject;
  }

  private void applySetting(String key, @Nullable String value) {
    int before = settings.size();
    settings = value == null ? settings.minus(key) : settings.plus(key, value);
    heapBytes += (long) (settings.size() - before) * (SETTING_BYTES + 2 * key.length());
  }

  private void noteSpelling(String usual, Entry entry) {
    if (!entry.key().equals(usual)) {
      Set<String> others = new HashSet<>(spellings.getOrDefault(usual, Set.of()));
      boolean _ = entry.value() == null ? others.remove(entry.key()) : others.add(entry.key());
      spellings =
          others.isEmpty() ? spellings.minus(usual) : spellings.plus(usual, Set.copyOf(others));
    }
  }

  private void skip(Entry entry, String reason) {
    if (entry.value() == null) {
      skipped = skipped.minus(quote(entry));
    } else if (skipped.size() < MAX_SKIPPED) {
      skipped = skipped.plus(quote(entry), reason);
    }
  }

  private static String quote(Entry entry) {
    return entry.key().substring(0, Math.min(entry.key().length(), MAX_QUOTED_CHARS));
  }

  /** All versions, also the soft-deleted ones, by subject and number. */
  public Stream<StoredVersion> all() {
    return bySubject.all();
  }

  public Stream<StoredVersion> versions(String subject) {
    return bySubject.with(subject);
  }

  public @Nullable StoredVersion version(String subject, int version) {
    return bySubject.get(subject, subject, version);
  }

  public Stream<StoredVersion> withId(int id) {
    return byId.with(id);
  }

  public Stream<StoredVersion> withGuid(UUID guid) {
    return byGuid.with(guid);
  }

  /** The versions that reference this one directly. */
  public Stream<StoredVersion> referencing(StoredVersion target) {
    return byReference.with(nameOf(target.subject(), target.version()));
  }

  /** Throws {@link RegistryException} if the referenced version does not exist. */
  public SchemaText resolve(SchemaReference reference) {
    StoredVersion target = version(reference.subject(), reference.version());
    if (target == null) {
      throw missing(reference);
    }
    return target.schema().text();
  }

  public static RegistryException missing(SchemaReference reference) {
    return RegistryError.INVALID_SCHEMA.because(
        "The reference '%s' needs version %d of the subject '%s'. Register that first."
            .formatted(reference.name(), reference.version(), reference.subject()));
  }

  /** A copy of the stored config or mode; null if there is none. */
  public @Nullable ObjectNode setting(StoreKey key) {
    String value = settings.get(key.text());
    return value == null ? null : objectIn(value);
  }

  /** The keys of the first records that could not be used, each with the reason. */
  Map<String, String> skipped() {
    return skipped;
  }

  Set<String> otherSpellings(StoreKey key) {
    return spellings.getOrDefault(key.text(), Set.of());
  }

  IdMark mark() {
    return mark;
  }

  /** An estimate. */
  public long heapBytes() {
    return heapBytes;
  }
}
