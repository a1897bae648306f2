package dev.tidemark.schemas.rest;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.node.ObjectNode;
import dev.tidemark.schemas.JsonText;
import dev.tidemark.schemas.RegistryError;
import dev.tidemark.schemas.RegistryException;
import dev.tidemark.schemas.rest.Settings.Mode;
import dev.tidemark.schemas.store.Change;
import dev.tidemark.schemas.store.SchemaStore;
import dev.tidemark.schemas.store.StoreKey;
import dev.tidemark.schemas.store.StoredVersion;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.function.Function;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * The routes under {@code /config} and {@code /mode}.
 *
 * @param subject null for the global settings
 */
record SettingRoutes(SchemaStore store, RegistryRequest request, @Nullable String subject) {
  private static final String COMPATIBILITY = "compatibility";

  JsonNode config() {
    Settings settings =
        readable(StoreKey.CONFIG, RegistryError.NO_SUBJECT_CONFIG, "compatibility level");
    return settings.config();
  }

  JsonNode mode() {
    return modeJson(readable(StoreKey.MODE, RegistryError.NO_SUBJECT_MODE, "mode").mode());
  }

  private Settings readable(String type, RegistryError missing, String what) {
    if (subject != null) {
      request.access().require(Access.Operation.DESCRIBE, Access.topicOf(subject));
    }
    Settings settings = new Settings(store.current(request.deadline()), subject);
    if (subject != null
        && settings.own(type, subject) == null
        && !request.flag("defaultToGlobal")) {
      throw missing.because("Subject '%s' has no %s of its own.".formatted(subject, what));
    }
    return settings;
  }

  JsonNode setConfig() {
    ObjectNode given = ((ObjectNode) request.json()).removeNulls();
    ObjectNode changed = JsonText.object();
    for (Map.Entry<String, JsonNode> field : given.properties()) {
      JsonNode value = field.getValue();
      switch (field.getKey()) {
        case COMPATIBILITY, Settings.LEVEL ->
            changed.put(Settings.LEVEL, CompatibilityLevel.named(value.asText()).name());
        case Settings.NORMALIZE -> changed.put(Settings.NORMALIZE, value.asBoolean());
        default -> {
          if (value.asBoolean()
              || !value.isEmpty()
              || (value.isTextual() && !value.asText().isEmpty())) {
            throw RegistryError.INVALID_LEVEL.because(
                "The config '%s' is not supported. Set only 'compatibility' and 'normalize'."
                    .formatted(field.getKey()));
          }
        }
      }
    }
    if (changed.isEmpty()) {
      throw RegistryError.INVALID_LEVEL.because("Set 'compatibility' or 'normalize'.");
    }
    try {
      requirePermission();
    } catch (RegistryException denied) {
      // KafkaJS sets the default level after a subject's first registration, also in a producer.
      if (denied.error() == RegistryError.FORBIDDEN && isInEffect(changed)) {
        return given;
      }
      throw denied;
    }
    return store.change(
        request.deadline(),
        change -> {
          new Settings(change.state(), subject).requireWritable();
          put(change, StoreKey.CONFIG, changed);
          return given;
        });
  }

  private boolean isInEffect(ObjectNode fields) {
    if (subject == null
        || request.access().describable(List.of(Access.topicOf(subject))).isEmpty()) {
      return false;
    }
    ObjectNode config = new Settings(store.current(request.deadline()), subject).config();
    return config.deepCopy().setAll(fields).equals(config);
  }

  JsonNode setMode() {
    requirePermission();
    String name = request.json().path(Settings.MODE).asText();
    Mode mode =
        Arrays.stream(Mode.values())
            .filter(one -> one.name().equalsIgnoreCase(name))
            .findFirst()
            .orElseThrow(() ->
                RegistryError.INVALID_MODE.because(
                    "Invalid mode '%s'. Use one of %s."
                        .formatted(name, Arrays.toString(Mode.values()))));
    if (mode == Mode.IMPORT) {
      request.access().requireOnCluster();
    }
    return store.change(
        request.deadline(),
        change -> {
          Stream<StoredVersion> covered =
              subject == null ? change.state().all() : change.state().versions(subject);
          if (mode == Mode.IMPORT
              && new Settings(change.state(), subject).mode() != Mode.IMPORT
              && !request.flag("force")
              && covered.anyMatch(one -> !one.isDeleted())) {
            throw RegistryError.NOT_PERMITTED.because(
                "There are schemas already. Add force=true to import beside them.");
          }
          put(change, StoreKey.MODE, modeJson(mode));
          return modeJson(mode);
        });
  }

  /** Keeps the stored fields that do not change, also unknown ones. */
  private void put(Change change, String type, ObjectNode fields) {
    StoreKey key = StoreKey.of(type, subject);
    ObjectNode before = change.state().setting(key);
    ObjectNode after =
        before != null
            ? before.deepCopy()
            : subject == null ? JsonText.object() : JsonText.object().put("subject", subject);
    if (!after.setAll(fields).equals(before)) {
      change.put(key, after);
    }
  }

  JsonNode deleteConfig() {
    return delete(
        StoreKey.CONFIG,
        settings -> {
          settings.requireWritable();
          return settings.config();
        });
  }

  JsonNode deleteMode() {
    return delete(StoreKey.MODE, settings -> modeJson(settings.mode()));
  }

  private JsonNode delete(String type, Function<Settings, JsonNode> previous) {
    requirePermission();
    return store.change(
        request.deadline(),
        change -> {
          Settings settings = new Settings(change.state(), subject);
          if (settings.own(type, subject) != null) {
            change.remove(StoreKey.of(type, subject));
          } else if (subject != null) {
            throw RegistryError.SUBJECT_NOT_FOUND.because(
                "Subject '" + subject + "' has no such setting of its own.");
          }
          return previous.apply(settings);
        });
  }

  private void requirePermission() {
    if (subject == null) {
      request.access().requireOnCluster();
    } else {
      request.access().require(Access.Operation.ALTER_CONFIGS, Access.topicOf(subject));
    }
  }

  private static ObjectNode modeJson(Mode mode) {
    return JsonText.object().put(Settings.MODE, mode.name());
  }
}
