package dev.tidemark.cli.link;

import dev.tidemark.cli.common.CommandException;
import dev.tidemark.server.link.Calls;
import dev.tidemark.server.link.DeletedTopics;
import dev.tidemark.server.link.TopicFacts;
import java.io.IOException;
import java.util.Comparator;
import java.util.EnumSet;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.stream.Collectors;
import org.apache.kafka.common.acl.AclBinding;
import org.apache.kafka.common.acl.AclBindingFilter;
import org.apache.kafka.common.acl.AclPermissionType;
import org.apache.kafka.common.resource.ResourceType;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;

/** {@code tidemark link sync-acls}. */
@Command(
    name = "sync-acls",
    description =
        "Copies the source's ACLs on topics, groups and transactional ids, except the links' fences. Users are not copied.")
final class SyncAclsCommand extends ChangeCommand {
  private static final Set<ResourceType> COPIED =
      EnumSet.of(ResourceType.TOPIC, ResourceType.GROUP, ResourceType.TRANSACTIONAL_ID);

  /** Denials first, so that no grant is ever in force without them. */
  private static final Comparator<AclBinding> ORDER =
      Comparator.comparing(
              (AclBinding acl) -> acl.entry().permissionType() != AclPermissionType.DENY)
          .thenComparing(SyncAclsCommand::text);

  @Option(
      names = "--prune",
      description = "Also delete the ACLs on such resources that the source does not have.")
  boolean prune;

  @Mixin SourceOptions source = new SourceOptions();

  @Override
  void change(Site local, Changes changes)
      throws CommandException, IOException, InterruptedException {
    source.connect(local.link(name), other -> sync(local, other, changes));
  }

  private void sync(Site local, Site other, Changes changes)
      throws CommandException, IOException, InterruptedException {
    Set<AclBinding> wanted = acls(other);
    Set<AclBinding> present = acls(local);
    List<AclBinding> denials =
        wanted.stream().filter(acl -> SourceFence.isFence(acl) && !present.contains(acl)).toList();
    Map<String, TopicFacts> topics = local.topics(TopicFacts.names(local.admin(), local.side()));
    DeletedTopics deleted = new DeletedTopics(local.admin(), other.clusterId());
    for (AclBinding acl : denials) {
      TopicFacts topic = topics.get(acl.pattern().name());
      if ((topic != null && !topic.link().name().isEmpty())
          || deleted.contains(acl.pattern().name())) {
        wanted.remove(acl);
        changes.note("Not copied, since it is the fence: " + text(acl) + ".");
      }
    }
    for (AclBinding acl : wanted) {
      if (!present.contains(acl)) {
        changes.make(
            "add " + text(acl),
            () -> Calls.await("add " + text(acl), local.admin().createAcls(List.of(acl)).all()));
      }
    }
    present.removeAll(wanted);
    if (prune) {
      // In reverse, so that no denial ends before the grants that it limits.
      for (AclBinding acl : present.stream().sorted(ORDER.reversed()).toList()) {
        changes.make(
            "delete " + text(acl),
            () ->
                Calls.await(
                    "delete " + text(acl),
                    local.admin().deleteAcls(List.of(acl.toFilter())).all()));
      }
    }
  }

  private static Set<AclBinding> acls(Site site) throws IOException, InterruptedException {
    return Calls.await(
            "read the ACLs of " + site.side(),
            site.admin().describeAcls(AclBindingFilter.ANY).values())
        .stream()
        .filter(acl -> COPIED.contains(acl.pattern().resourceType()))
        .sorted(ORDER)
        .collect(Collectors.toCollection(LinkedHashSet::new));
  }

  static String text(AclBinding acl) {
    return "%s %s to %s from %s on %s %s (%s)"
        .formatted(
            acl.entry().permissionType(),
            acl.entry().operation(),
            acl.entry().principal(),
            acl.entry().host(),
            acl.pattern().resourceType(),
            acl.pattern().name(),
            acl.pattern().patternType());
  }
}
