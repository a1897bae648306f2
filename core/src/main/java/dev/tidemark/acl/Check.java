package dev.tidemark.acl;

import java.net.InetAddress;
import java.util.Comparator;
import org.apache.kafka.common.acl.AclOperation;
import org.apache.kafka.common.resource.ResourceType;
import org.apache.kafka.common.security.auth.KafkaPrincipal;
import org.jspecify.annotations.Nullable;

/**
 * Everything that a decision depends on besides the ACLs.
 *
 * @param name of the resource; null for any resource of the type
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
   * Lets a hash map cope with names that a client chose to collide. It only breaks ties between
   * equal hashes, so the other components are left out.
   */
  @Override
  public int compareTo(Check other) {
    return BY_NAME.compare(this, other);
  }
}
