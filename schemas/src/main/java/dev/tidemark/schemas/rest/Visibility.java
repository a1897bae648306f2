package dev.tidemark.schemas.rest;

import dev.tidemark.schemas.RegistryError;
import dev.tidemark.schemas.store.SchemaState;
import dev.tidemark.schemas.store.StoreKey;
import dev.tidemark.schemas.store.StoredVersion;
import java.util.Comparator;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * What one user may read of one state: the subjects that they may describe, and all that those
 * reference.
 */
record Visibility(SchemaState state, Access access) {
  List<StoredVersion> filter(Stream<StoredVersion> versions) {
    List<StoredVersion> all = versions.toList();
    Set<String> allowed =
        access.describable(
            all.stream().map(one -> Access.topicOf(one.subject())).collect(Collectors.toSet()));
    return all.stream().filter(one -> allowed.contains(Access.topicOf(one.subject()))).toList();
  }

  /**
   * Returns one of a schema's versions that the user may read, if possible one that is not deleted.
   */
  StoredVersion anyOf(List<StoredVersion> holders) {
    List<StoredVersion> sorted =
        holders.stream().sorted(Comparator.comparing(StoredVersion::isDeleted)).toList();
    List<StoredVersion> visible = filter(sorted.stream());
    if (!visible.isEmpty()) {
      return visible.get(0);
    }
    for (StoredVersion one : sorted) {
      if (isReferenced(one)) {
        return one;
      }
    }
    throw RegistryError.FORBIDDEN.because(
        "Reading this schema needs Describe on a topic whose subject holds or references it. See 'tidemark acl add'.");
  }

  /**
   * {@code found} is null if the version does not exist, which only those who may describe the
   * subject learn.
   */
  void requireVersion(String subject, @Nullable StoredVersion found) {
    String topic = Access.topicOf(subject);
    if (access.describable(List.of(topic)).isEmpty() && (found == null || !isReferenced(found))) {
      access.require(Access.Operation.DESCRIBE, topic);
    }
  }

  private boolean isReferenced(StoredVersion target) {
    Set<StoreKey> seen = new HashSet<>();
    List<StoredVersion> level = List.of(target);
    while (!level.isEmpty()) {
      level =
          level.stream().flatMap(state::referencing).filter(one -> seen.add(one.key())).toList();
      if (!filter(level.stream()).isEmpty()) {
        return true;
      }
    }
    return false;
  }
}
