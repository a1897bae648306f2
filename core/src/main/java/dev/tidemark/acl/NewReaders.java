package dev.tidemark.acl;

import java.util.EnumSet;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.TreeSet;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.apache.kafka.common.acl.AclBinding;
import org.apache.kafka.common.acl.AclOperation;
import org.apache.kafka.common.acl.AclPermissionType;

/** Finds who could read a topic's records only through a copy in another topic. */
public final class NewReaders {
  private static final String ANYONE = "User:*";
  private static final String ANY_HOST = "*";

  private NewReaders() {}

  /**
   * Tries each principal and host that an ACL names. The wildcards stand for all others.
   *
   * @param onOriginal the ACLs whose patterns match the original topic
   * @param isOpenByDefault whether everyone may read a topic without ACLs
   * @return the principals in order, in a set that the caller may change
   */
  public static Set<String> of(
      List<AclBinding> onOriginal, List<AclBinding> onCopy, boolean isOpenByDefault) {
    Set<String> principals = new HashSet<>(List.of(ANYONE));
    Set<String> hosts = new HashSet<>(List.of(ANY_HOST));
    for (AclBinding acl : Stream.concat(onOriginal.stream(), onCopy.stream()).toList()) {
      principals.add(acl.entry().principal());
      hosts.add(acl.entry().host());
    }
    Set<String> readers = new TreeSet<>();
    for (String principal : principals) {
      for (String host : hosts) {
        List<AclBinding> before = forReading(onOriginal, principal);
        List<AclBinding> after = forReading(onCopy, principal);
        boolean readsCopy = onCopy.isEmpty() ? isOpenByDefault : admit(after, host);
        boolean readsOriginal =
            onOriginal.isEmpty()
                ? isOpenByDefault
                : admit(before, host) && !mayLoseDenial(before, after, host);
        if (readsCopy && !readsOriginal) {
          readers.add(principal);
        }
      }
    }
    return readers;
  }

  private static List<AclBinding> forReading(List<AclBinding> acls, String principal) {
    return acls.stream()
        .filter(acl ->
            acl.entry().operation() == AclOperation.READ
                || acl.entry().operation() == AclOperation.ALL)
        .filter(acl ->
            acl.entry().principal().equals(principal) || acl.entry().principal().equals(ANYONE))
        .toList();
  }

  private static boolean admit(List<AclBinding> acls, String host) {
    return acls.stream()
        .filter(acl -> acl.entry().host().equals(host) || acl.entry().host().equals(ANY_HOST))
        .map(acl -> acl.entry().permissionType())
        .collect(Collectors.toSet())
        .equals(EnumSet.of(AclPermissionType.ALLOW));
  }

  /** A CIDR range is assumed to overlap any other host. */
  private static boolean mayLoseDenial(
      List<AclBinding> before, List<AclBinding> after, String host) {
    Set<String> lost = deniedHosts(before);
    lost.removeAll(deniedHosts(after));
    return lost.stream().anyMatch(denied -> denied.contains("/") || host.contains("/"));
  }

  private static Set<String> deniedHosts(List<AclBinding> acls) {
    return acls.stream()
        .filter(acl -> acl.entry().permissionType() == AclPermissionType.DENY)
        .map(acl -> acl.entry().host())
        .collect(Collectors.toCollection(HashSet::new));
  }
}
