package dev.tidemark.server.declared;

import dev.tidemark.server.declared.Change.Action;
import io.netty.util.NetUtil;
import java.net.InetAddress;
import java.util.ArrayList;
import java.util.Collection;
import java.util.Comparator;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.common.acl.AclBinding;
import org.apache.kafka.common.acl.AclOperation;
import org.apache.kafka.common.acl.AclPermissionType;
import org.apache.kafka.common.resource.PatternType;
import org.apache.kafka.common.resource.ResourcePattern;
import org.apache.kafka.common.resource.ResourceType;
import org.apache.kafka.security.authorizer.AclEntry;
import org.jspecify.annotations.Nullable;

/** Adds and deletes ACLs. */
final class AclSection implements Section {
  private final List<AclBinding> added = new ArrayList<>();
  private final List<AclBinding> deleted = new ArrayList<>();

  AclSection(
      Map<AclBinding, String> declared,
      Set<AclBinding> existing,
      Optional<String> ownPrincipal,
      Difference difference) {
    declared.forEach((acl, place) -> {
      if (!existing.contains(acl)) {
        String problem = problemWith(acl);
        if (problem != null) {
          difference.problems.add(place + ": " + problem);
        }
        added.add(acl);
        difference.changes.add(change(Action.ADD, acl));
      }
    });
    for (AclBinding acl :
        AclEntries.sorted(existing.stream().filter(one -> !declared.containsKey(one)).toList())) {
      if (difference.prunes(Kind.ACLS)
          && !denies(acl)
          && ownPrincipal.equals(Optional.of(acl.entry().principal()))) {
        difference.notes.add(
            "The ACLs that allow "
                + ownPrincipal.get()
                + " stay, since this command runs as that user.");
      } else if (difference.deletes(
          Kind.ACLS, acl.entry().principal() + " " + AclEntries.describe(acl))) {
        deleted.add(acl);
        difference.changes.add(change(Action.DELETE, acl));
      }
    }
    // So that no request is allowed between two batches that is denied before and after them.
    added.sort(Comparator.comparing(acl -> !denies(acl)));
    deleted.sort(Comparator.comparing(AclSection::denies));
  }

  private static boolean denies(AclBinding acl) {
    return acl.entry().permissionType() == AclPermissionType.DENY;
  }

  private static Change change(Action action, AclBinding acl) {
    return Change.of(action, Kind.ACLS, acl.entry().principal(), AclEntries.describe(acl));
  }

  /**
   * Says why an ACL could never match. Brokers store such ACLs, so this is asked only of new ones,
   * and a cluster's own export always applies to it.
   */
  private static @Nullable String problemWith(AclBinding acl) {
    String principal = acl.entry().principal();
    ResourcePattern pattern = acl.pattern();
    boolean isPrefixed = pattern.patternType() == PatternType.PREFIXED;
    Set<AclOperation> supported =
        new HashSet<>(AclEntry.supportedOperations(pattern.resourceType()));
    supported.add(AclOperation.ALL);
    if (!principal.matches("(?s)User:\\S.*")) {
      return "the principal '%s' must be User:NAME, such as User:alice".formatted(principal);
    }
    if (principal.matches("(?s).*[,;]\\s*User:.*")
        || (pattern.resourceType() == ResourceType.TOPIC
            && pattern.name().matches("(?s).*[,\\s].*"))) {
      return "several names would be taken as one; write them as a list, such as [a, b]";
    }
    if (pattern.name().isEmpty()) {
      return "a resource name is empty; use '*' for all";
    }
    if (pattern.name().endsWith("*") && (isPrefixed || pattern.name().length() > 1)) {
      return "'%s' would be taken literally; give either '*' alone, or a prefix without '*' and 'prefixed: true'"
          .formatted(pattern.name());
    }
    if (isPrefixed && pattern.resourceType() == ResourceType.CLUSTER) {
      return "the cluster has no prefix; give it an entry without 'prefixed'";
    }
    if (!supported.contains(acl.entry().operation())) {
      return "'%s' is not an operation on a %s; use %s, or give it an entry of its own"
          .formatted(
              AclEntries.word(acl.entry().operation()),
              AclEntries.word(pattern.resourceType()),
              AclEntries.words(supported));
    }
    return problemWithHost(acl.entry().host());
  }

  private static @Nullable String problemWithHost(String host) {
    if (host.equals("*")) {
      return null;
    }
    String[] parts = host.split("/", 2);
    InetAddress address = NetUtil.createInetAddressFromIpAddressString(parts[0]);
    if (address == null
        || (parts.length > 1
            && !(parts[1].matches("[0-9]{1,3}")
                && Integer.parseInt(parts[1]) <= address.getAddress().length * Byte.SIZE))) {
      return "the host '%s' must be an IP address or CIDR range; host names never match"
          .formatted(host);
    }
    return parts.length > 1 || address.getHostAddress().equals(host)
        ? null
        : "brokers compare addresses as text, so write %s as %s"
            .formatted(host, address.getHostAddress());
  }

  @Override
  public void put(Admin admin, Problems problems)
      throws DeclarationException, InterruptedException {
    AdminCalls.inBatches(
        added,
        acl -> 1,
        batch -> admin.createAcls(batch).values(),
        acl -> change(Action.ADD, acl).text(),
        problems);
  }

  @Override
  public void delete(Admin admin, Problems problems)
      throws DeclarationException, InterruptedException {
    for (List<AclBinding> batch : AdminCalls.batches(deleted, acl -> 1)) {
      Collection<AclBinding> _ =
          AdminCalls.await(
              admin.deleteAcls(batch.stream().map(AclBinding::toFilter).toList()).all(),
              "delete the ACLs");
    }
  }
}
