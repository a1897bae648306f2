package dev.tidemark.schemas.rest;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.node.ObjectNode;
import dev.tidemark.schemas.JsonText;
import dev.tidemark.schemas.RegistryError;
import dev.tidemark.schemas.SchemaReference;
import dev.tidemark.schemas.SchemaText;
import dev.tidemark.schemas.codec.SchemaParser;
import dev.tidemark.schemas.codec.SchemaSource;
import dev.tidemark.schemas.format.Guarded;
import dev.tidemark.schemas.format.ParsedSchema;
import dev.tidemark.schemas.store.Change;
import dev.tidemark.schemas.store.SchemaState;
import dev.tidemark.schemas.store.SchemaStore;
import dev.tidemark.schemas.store.StoredSchema;
import dev.tidemark.schemas.store.StoredVersion;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/** The routes that take a schema: registering it, looking it up, and testing its compatibility. */
final class SchemaRoutes {
  private final SchemaStore store;
  private final RegistryRequest request;
  private final String name;
  private final JsonNode body;
  private final SchemaText given;

  /** The schemas that were parsed, so that a repeated decision is quick. */
  private final Map<List<Object>, StoredSchema> prepared = new HashMap<>();

  SchemaRoutes(SchemaStore store, RegistryRequest request, String name, Access.Operation needed) {
    request.access().require(needed, Access.topicOf(name));
    this.store = store;
    this.request = request;
    this.name = name;
    this.body = request.json();
    this.given = SchemaText.from(body);
    SchemaParser.checkSize(given);
  }

  JsonNode lookUp() {
    Subject subject = new Subject(store.current(request.deadline()), name);
    boolean withDeleted = request.flag("deleted");
    List<StoredVersion> _ = subject.requireVersions(withDeleted);
    StoredVersion found = existing(subject, withDeleted);
    if (found == null) {
      throw RegistryError.SCHEMA_NOT_FOUND.because(
          "Subject '" + name + "' has no version with this schema.");
    }
    return VersionJson.of(found, subject.state(), request);
  }

  /** {@code version} is null for all that the level asks for. */
  JsonNode test(@Nullable Integer version) {
    Subject subject = new Subject(store.current(request.deadline()), name);
    StoredVersion named = version == null ? null : subject.find(version, false);
    if (named == null && version != null && version != SchemaSource.LATEST) {
      throw subject.versionNotFound(version);
    }
    List<String> problems =
        problems(subject, named == null ? subject.versions(false) : List.of(named));
    ObjectNode verdict = JsonText.object().put("is_compatible", problems.isEmpty());
    if (request.flag("verbose")) {
      problems.forEach(verdict.putArray("messages")::add);
    }
    return verdict;
  }

  JsonNode register() {
    // Most requests find their schema, or an error. They should not wait for writers, nor parse in
    // their turn.
    Subject subject = new Subject(store.current(request.deadline()), name);
    StoredVersion found = registered(subject);
    if (found != null) {
      return VersionJson.of(found, subject.state(), request);
    }
    return store.change(
        request.deadline(), change -> VersionJson.of(decide(change), change.state(), request));
  }

  private @Nullable StoredVersion registered(Subject subject) {
    StoredVersion found = existing(subject, false);
    int id = body.path("id").asInt(-1);
    int version = body.path("version").asInt();
    return found != null
            && (id < 0 || id == found.id())
            && (version <= 0 || version == found.version())
        ? found
        : null;
  }

  /**
   * The same text needs no parsing, so that a schema which only another registry accepts is still
   * found.
   */
  private @Nullable StoredVersion existing(Subject subject, boolean withDeleted) {
    for (StoredVersion one : subject.versions(false)) {
      if (one.schema().text().equals(given) && !normalizes(subject.state())) {
        return one;
      }
    }
    return subject.holding(schema(subject.state()), normalizes(subject.state()), withDeleted);
  }

  private StoredVersion decide(Change change) {
    Subject subject = new Subject(change.state(), name);
    StoredVersion found = registered(subject);
    if (found != null) {
      return found;
    }
    Settings settings = new Settings(change.state(), name);
    settings.requireWritable();
    requireNoRules(subject, settings);
    StoredVersion last = subject.find(SchemaSource.LATEST, true);
    int next = last == null ? 1 : last.version() + 1;
    if (next < 0) {
      throw RegistryError.INVALID_VERSION.because(
          "The subject has the highest possible version. Use another subject.");
    }
    StoredVersion added =
        settings.mode() == Settings.Mode.IMPORT
            ? imported(subject, next)
            : evolved(change, subject, next);
    change.put(added.key(), added.toJson());
    return added;
  }

  /** Rules can encrypt fields, so a version must never lose them silently. */
  private void requireNoRules(Subject subject, Settings settings) {
    StoredVersion latest = subject.find(SchemaSource.LATEST, false);
    if (body.path("ruleSet").valueStream().anyMatch(rules -> !rules.isEmpty())
        || (latest != null && latest.has("ruleSet"))
        || Stream.of("defaultRuleSet", "overrideRuleSet")
            .anyMatch(key -> !settings.config().path(key).isEmpty())) {
      throw RegistryError.INVALID_SCHEMA.because(
          "Rules are not supported, and this schema, its subject or the config has some. Register it without them, in a subject that has none.");
    }
    if (body.path("metadata").valueStream().anyMatch(part -> !part.isEmpty())) {
      throw RegistryError.INVALID_SCHEMA.because(
          "Metadata is not supported. Register the schema without it.");
    }
  }

  private StoredVersion evolved(Change change, Subject subject, int version) {
    if (body.path("id").asInt(-1) > 0
        || (body.path("version").asInt() > 0 && body.get("version").asInt() != version)) {
      throw RegistryError.NOT_PERMITTED.because(
          "Choosing an id or a version needs the mode IMPORT. Leave both out.");
    }
    List<String> problems = problems(subject, subject.versions(false));
    if (!problems.isEmpty()) {
      throw RegistryError.INCOMPATIBLE.because(
          "The schema is incompatible with subject '%s', whose level is %s. %s"
              .formatted(
                  name, new Settings(subject.state(), name).level(), String.join(" ", problems)));
    }
    StoredSchema schema = schema(subject.state());
    StoredVersion same =
        subject
            .state()
            .withGuid(schema.guid())
            .filter(one -> one.schema().text().equals(schema.text()))
            .findFirst()
            .orElseGet(() -> subject.holding(schema, false, true));
    return same == null || same.has("ruleSet") || same.has("metadata")
        ? new StoredVersion(name, version, change.newId(), schema, false, null)
        : new StoredVersion(name, version, same.id(), same.schema(), false, null);
  }

  private StoredVersion imported(Subject subject, int next) {
    request.access().requireOnCluster();
    int id = body.path("id").asInt(-1);
    if (id < 0) {
      throw RegistryError.NOT_PERMITTED.because(
          "Subject '" + name + "' is in the mode IMPORT. Give the schema's id, or set READWRITE.");
    }
    StoredSchema schema = schema(subject.state());
    StoredVersion holder = subject.state().withId(id).findFirst().orElse(null);
    if (holder != null && !holder.schema().matches(schema, false, subject.state())) {
      throw RegistryError.NOT_PERMITTED.because("The id " + id + " belongs to another schema.");
    }
    int version = body.path("version").asInt() > 0 ? body.get("version").asInt() : next;
    StoredVersion taken = subject.find(version, true);
    if (taken != null && taken.id() != id) {
      throw RegistryError.NOT_PERMITTED.because(
          "Version %d of subject '%s' has the id %d. Delete it permanently first."
              .formatted(version, name, taken.id()));
    }
    return new StoredVersion(
        name, version, id, holder == null ? schema : holder.schema(), false, null);
  }

  private List<String> problems(Subject subject, List<StoredVersion> earlier) {
    return new Settings(subject.state(), name)
        .level()
        .problems(schema(subject.state()), earlier, subject.state(), request.deadline());
  }

  private boolean normalizes(SchemaState state) {
    return request.flag("normalize") || new Settings(state, name).normalizes();
  }

  /** The request's schema as it would be stored. */
  private StoredSchema schema(SchemaState state) {
    boolean normalize = normalizes(state);
    List<StoredVersion> targets =
        given.references().stream().map(one -> target(one, state)).toList();
    return prepared.computeIfAbsent(
        List.of(normalize, targets), _ -> prepare(state, normalize, targets));
  }

  private StoredVersion target(SchemaReference reference, SchemaState state) {
    Subject subject = new Subject(state, Subject.nameIn(reference.subject()));
    StoredVersion target = subject.find(reference.version(), false);
    // Otherwise referencing a schema would be a way to read it.
    new Visibility(state, request.access()).requireVersion(subject.name(), target);
    if (target == null) {
      throw SchemaState.missing(reference);
    }
    return target;
  }

  private StoredSchema prepare(SchemaState state, boolean normalize, List<StoredVersion> targets) {
    Stream<SchemaReference> references =
        IntStream.range(0, targets.size())
            .mapToObj(i ->
                new SchemaReference(
                    given.references().get(i).name(),
                    targets.get(i).subject(),
                    targets.get(i).version()));
    SchemaText text =
        new SchemaText(
            given.type(),
            given.text(),
            (normalize
                    ? references.sorted(Comparator.comparing(SchemaReference::name)).distinct()
                    : references)
                .toList());
    ParsedSchema parsed = SchemaParser.parse(text, state::resolve);
    StoredSchema schema =
        StoredSchema.of(
            text.withText(
                Guarded.call(
                    RegistryError.INVALID_SCHEMA,
                    "Invalid schema",
                    normalize ? parsed::normalizedText : parsed::canonicalText)));
    ParsedSchema _ = schema.parse(state); // never store a text that cannot be read again
    return schema;
  }
}
