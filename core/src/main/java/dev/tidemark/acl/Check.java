package dev.tidemark.acl;

import java.net.InetAddress;
import java.util.Comparator;
import org.apache.kafka.common.acl.AclOperation;
import org.apache.kafka.common.resource.ResourceType;
import org.apache.kafka.common.security.auth.KafkaPrincipal;
import org.jspecify.annotations.Nullable;

/**
 * The inputs of an authorization decision, apart from the ACLs.
 *
 * @param name the resource's name; null for any resource of the type
 */
record Check(
    KafkaPrincipal principal,
    InetAddress address,
    AclOperation operation,
    ResourceType type,
    @Nullable String name)
    implements Comparable<Check> {
  private static final Comparator<Check> BY_NAME =
      Comparator.comparing(Check::name, Comparator.nullsFirst(Comparator.naturalOrder()));

  /**
   * Orders checks by name, so that a hash map stays fast when a client chooses names with colliding
   * hashes. The order only breaks ties between equal hashes, so it ignores the other components.
   */
  @Override
  public int compareTo(Check other) {
    return BY_NAME.compare(this, other);
  }
}
