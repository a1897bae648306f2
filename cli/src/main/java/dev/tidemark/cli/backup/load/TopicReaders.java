package dev.tidemark.cli.backup.load;

import dev.tidemark.acl.NewReaders;
import dev.tidemark.cli.backup.store.SavedCluster;
import dev.tidemark.cli.backup.transfer.ClusterAccess;
import dev.tidemark.cli.backup.transfer.ClusterException;
import dev.tidemark.cli.common.CommandException;
import dev.tidemark.cli.common.CommandText;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.stream.Collectors;
import org.apache.kafka.common.acl.AclBinding;
import org.apache.kafka.common.acl.AclPermissionType;
import org.apache.kafka.common.protocol.Errors;
import org.apache.kafka.common.resource.PatternType;
import org.apache.kafka.common.resource.ResourcePatternFilter;
import org.apache.kafka.common.resource.ResourceType;

/** Compares who may read a restored topic with who may read its original. ACLs go by name. */
record TopicReaders(ClusterAccess cluster, RestoreOptions options, PlanText text) {
  /** Described only if it is set, and not at all by release 0.3.0. */
  private static final String ALLOW_EVERYONE = "allow.everyone.if.no.acl.found";

  /** For topics that are restored without the cluster's ACLs. */
  void check(List<TopicState> topics, List<SavedCluster.Acl> saved)
      throws CommandException, ClusterException, InterruptedException {
    Optional<List<SavedCluster.Acl>> live = new LiveMetadata(cluster).acls();
    for (TopicState state : topics) {
      RestoredTopic topic = state.topic();
      List<SavedCluster.Acl> missing = on(topic.saved().name(), saved);
      live.ifPresent(missing::removeAll);
      if (live.isPresent() && topic.isRenamed()) {
        checkCopy(state, live.get(), missing);
      }
      if (!missing.isEmpty()) {
        text.warn(
            "the backup has ACLs for %s that this cluster lacks, and a topic's restore adds none: %s"
                .formatted(
                    topic.saved().name(),
                    missing.stream()
                        .map(MetadataRestore::adding)
                        .map(one ->
                            "%s on %s for %s".formatted(one.newValue(), one.resource(), one.key()))
                        .sorted()
                        .collect(Collectors.joining(", "))));
      }
    }
  }

  private void checkCopy(
      TopicState state, List<SavedCluster.Acl> live, List<SavedCluster.Acl> missing)
      throws CommandException, ClusterException, InterruptedException {
    String original = state.topic().saved().name();
    List<SavedCluster.Acl> onCopy = on(state.name(), live);
    List<SavedCluster.Acl> onOriginal = on(original, live);
    // A denial may have been deleted along with its topic.
    missing.stream()
        .filter(acl -> acl.permission() == AclPermissionType.DENY)
        .forEach(onOriginal::add);
    boolean isOpenByDefault =
        onCopy.isEmpty() != onOriginal.isEmpty() && admitsEveryoneWithoutAcls();
    Set<String> readers = NewReaders.of(bindings(onOriginal), bindings(onCopy), isOpenByDefault);
    readers.removeIf(one -> one.equals(options.principal())); // who has the backup anyway
    if (readers.isEmpty()) {
      if (onCopy.isEmpty() && !onOriginal.isEmpty() && !isOpenByDefault) {
        text.note(
            "The ACLs of %s do not cover %s. Only super users can read it, unless %s is true."
                .formatted(original, state.name(), ALLOW_EVERYONE));
      }
      return;
    }
    String problem =
        "the ACLs let %s read %s, but not %s"
            .formatted(String.join(", ", readers), state.name(), original);
    if (options.allowsNewReaders() || state.isPartlyLoaded()) {
      text.warn(problem);
      return;
    }
    // Any ACL on the name ends the default, and a denial for everyone would lock this user out.
    String grant =
        onCopy.isEmpty()
            ? "--principal "
                + CommandText.quote(Objects.requireNonNullElse(options.principal(), "User:NAME"))
                + " --operation all"
            : readers.stream()
                    .map(one -> "--principal " + CommandText.quote(one) + " ")
                    .collect(Collectors.joining())
                + "--deny --operation read";
    throw CommandException.failed(
        "%s; choose another --as, accept this with --allow-new-readers, or first run: tidemark acl add %s --topic %s%s"
            .formatted(problem, grant, state.name(), options.connection()));
  }

  private boolean admitsEveryoneWithoutAcls() throws ClusterException, InterruptedException {
    try {
      return new LiveMetadata(cluster)
          .staticConfig(ALLOW_EVERYONE)
          .filter(value -> Boolean.parseBoolean(value.strip()))
          .isPresent();
    } catch (ClusterException e) {
      if (e.error() == Errors.CLUSTER_AUTHORIZATION_FAILED) {
        return true; // or this user, who is no super user, could not write to a topic without ACLs
      }
      throw e;
    }
  }

  private static List<SavedCluster.Acl> on(String topic, List<SavedCluster.Acl> acls) {
    var filter = new ResourcePatternFilter(ResourceType.TOPIC, topic, PatternType.MATCH);
    return acls.stream()
        .filter(acl -> filter.matches(acl.binding().pattern()))
        .collect(Collectors.toCollection(ArrayList::new));
  }

  private static List<AclBinding> bindings(List<SavedCluster.Acl> acls) {
    return acls.stream().map(SavedCluster.Acl::binding).toList();
  }
}
