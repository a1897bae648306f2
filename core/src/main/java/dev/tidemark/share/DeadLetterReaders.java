package dev.tidemark.share;

import dev.tidemark.acl.NewReaders;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import org.apache.kafka.common.acl.AclBinding;
import org.apache.kafka.common.resource.PatternType;
import org.apache.kafka.common.resource.ResourcePatternFilter;
import org.apache.kafka.common.resource.ResourceType;
import org.apache.kafka.image.AclsImage;
import org.apache.kafka.metadata.authorizer.StandardAcl;
import org.jspecify.annotations.Nullable;

/**
 * Checks that a dead-letter queue shows records to no one who cannot read their topic. The broker
 * writes the letters, so no user's permissions are checked otherwise. Owned by shard 0.
 */
public final class DeadLetterReaders {
  private static final int MAX_CACHED = 1_000;
  private static final int MAX_NAMED = 3;

  private record Route(String source, String queue) {}

  private final boolean hasAuthorizer;
  private final boolean isOpenByDefault;
  private final List<String> superUsers;
  private final Map<Route, List<String>> newReaders = new HashMap<>();
  private AclsImage acls = AclsImage.EMPTY;

  /** {@code isOpenByDefault} is the value of {@code allow.everyone.if.no.acl.found}. */
  public DeadLetterReaders(
      boolean hasAuthorizer, boolean isOpenByDefault, List<String> superUsers) {
    this.hasAuthorizer = hasAuthorizer;
    this.isOpenByDefault = isOpenByDefault;
    this.superUsers = superUsers;
  }

  /** Returns why the queue must not get copies, with the remedy, or null if it may. */
  @SuppressWarnings("ReferenceEquality") // an image without changes is the same object
  @Nullable String problemWith(String queue, String source, AclsImage current) {
    if (!hasAuthorizer) {
      return null;
    }
    if (current != acls || newReaders.size() >= MAX_CACHED) {
      acls = current;
      newReaders.clear();
    }
    List<String> readers = newReaders.computeIfAbsent(new Route(source, queue), this::find);
    return readers.isEmpty()
        ? null
        : "the ACLs let %s read it, but not %s. Give both topics the same readers"
            .formatted(String.join(", ", readers), source);
  }

  private List<String> find(Route route) {
    Set<String> readers = NewReaders.of(on(route.source), on(route.queue), isOpenByDefault);
    return readers.stream().filter(one -> !superUsers.contains(one)).limit(MAX_NAMED).toList();
  }

  private List<AclBinding> on(String topic) {
    var filter = new ResourcePatternFilter(ResourceType.TOPIC, topic, PatternType.MATCH);
    return acls.acls().values().stream()
        .map(StandardAcl::toBinding)
        .filter(acl -> filter.matches(acl.pattern()))
        .toList();
  }
}
