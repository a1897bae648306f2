package dev.tidemark.schemas.rest;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.node.ArrayNode;
import com.fasterxml.jackson.databind.node.IntNode;
import dev.tidemark.schemas.JsonText;
import dev.tidemark.schemas.RegistryError;
import dev.tidemark.schemas.RegistryException;
import dev.tidemark.schemas.store.Change;
import dev.tidemark.schemas.store.SchemaStore;
import dev.tidemark.schemas.store.StoreKey;
import dev.tidemark.schemas.store.StoredVersion;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.function.BiFunction;
import java.util.stream.Stream;

/** Deletes versions and subjects. A soft deletion keeps the ids readable, and must come first. */
record DeletionRoutes(SchemaStore store, RegistryRequest request, String name) {
  private static final int MAX_NAMED = 10;

  JsonNode deleteVersion(int version) {
    return delete((change, subject) -> {
      boolean hasLive = subject.find(version, false) != null;
      StoredVersion found = subject.require(version, isPermanent() || !hasLive);
      if (found.isDeleted() != isPermanent()) {
        String what = "Version %d of subject '%s'".formatted(found.version(), name);
        throw wrongOrder(
            what, RegistryError.VERSION_SOFT_DELETED, RegistryError.VERSION_NOT_SOFT_DELETED);
      }
      requireUnreferenced(subject, List.of(found));
      if (isPermanent()) {
        remove(change, subject, List.of(found));
      } else {
        change.put(found.key(), found.asDeleted().toJson());
      }
      return IntNode.valueOf(found.version());
    });
  }

  JsonNode deleteSubject() {
    return delete((change, subject) -> {
      List<StoredVersion> all = subject.requireVersions(true);
      List<StoredVersion> live = subject.versions(false);
      if (live.isEmpty() != isPermanent()) {
        throw wrongOrder(
            "Subject '" + name + "'",
            RegistryError.SUBJECT_SOFT_DELETED,
            RegistryError.SUBJECT_NOT_SOFT_DELETED);
      }
      List<StoredVersion> deleted = isPermanent() ? all : live;
      requireUnreferenced(subject, deleted);
      if (isPermanent()) {
        remove(change, subject, all);
      } else {
        int last = all.get(all.size() - 1).version();
        change.put(
            StoreKey.of(StoreKey.DELETE_SUBJECT, name),
            JsonText.object().put("subject", name).put("version", last));
      }
      ArrayNode numbers = JsonText.array();
      deleted.forEach(one -> numbers.add(one.version()));
      return numbers;
    });
  }

  private JsonNode delete(BiFunction<Change, Subject, JsonNode> decide) {
    request.access().require(Access.Operation.DELETE, Access.topicOf(name));
    return store.change(
        request.deadline(),
        change -> {
          new Settings(change.state(), name).requireWritable();
          return decide.apply(change, new Subject(change.state(), name));
        });
  }

  private boolean isPermanent() {
    return request.flag("permanent");
  }

  private RegistryException wrongOrder(
      String what, RegistryError ifSoft, RegistryError ifPermanent) {
    return isPermanent()
        ? ifPermanent.because(what + " must be soft-deleted before it is deleted permanently.")
        : ifSoft.because(
            what + " is soft-deleted already. Add permanent=true to remove it for good.");
  }

  /** A subject's settings go with its last version. */
  private void remove(Change change, Subject subject, List<StoredVersion> versions) {
    versions.forEach(one -> change.remove(one.key()));
    if (versions.size() == subject.versions(true).size()) {
      Stream.of(StoreKey.DELETE_SUBJECT, StoreKey.CONFIG, StoreKey.MODE)
          .forEach(type -> change.remove(StoreKey.of(type, name)));
    }
  }

  /** A soft-deleted schema stays readable, so it prevents a permanent deletion too. */
  private void requireUnreferenced(Subject subject, List<StoredVersion> versions) {
    Set<StoredVersion> going = new HashSet<>(versions);
    List<StoredVersion> users =
        versions.stream()
            .flatMap(subject.state()::referencing)
            .filter(one -> !going.contains(one) && (isPermanent() || !one.isDeleted()))
            .toList();
    if (!users.isEmpty()) {
      List<String> visible =
          new Visibility(subject.state(), request.access())
              .filter(users.stream()).stream()
                  .map(StoredVersion::subject)
                  .distinct()
                  .limit(MAX_NAMED)
                  .toList();
      throw RegistryError.REFERENCED.because(
          "Other schemas reference it%s. Delete those %sfirst."
              .formatted(
                  visible.isEmpty() ? "" : ", in " + visible, isPermanent() ? "permanently " : ""));
    }
  }
}
