package dev.tidemark.cli.link;

import static dev.tidemark.server.link.Calls.await;

import dev.tidemark.cli.common.CommandException;
import dev.tidemark.cli.common.Polling;
import dev.tidemark.protocol.TopicLink;
import dev.tidemark.server.link.TopicFacts;
import dev.tidemark.server.survey.ClusterCalls;
import java.io.IOException;
import java.util.ArrayList;
import java.util.Collection;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.SortedMap;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import org.apache.kafka.clients.admin.DescribeClusterOptions;
import org.apache.kafka.common.Node;
import org.apache.kafka.common.acl.AccessControlEntry;
import org.apache.kafka.common.acl.AccessControlEntryFilter;
import org.apache.kafka.common.acl.AclBinding;
import org.apache.kafka.common.acl.AclBindingFilter;
import org.apache.kafka.common.acl.AclOperation;
import org.apache.kafka.common.acl.AclPermissionType;
import org.apache.kafka.common.errors.SecurityDisabledException;
import org.apache.kafka.common.errors.UnsupportedVersionException;
import org.apache.kafka.common.message.DescribeAclsResponseData;
import org.apache.kafka.common.requests.DescribeAclsRequest;
import org.apache.kafka.common.requests.DescribeAclsResponse;
import org.apache.kafka.common.resource.PatternType;
import org.apache.kafka.common.resource.ResourcePattern;
import org.apache.kafka.common.resource.ResourcePatternFilter;
import org.apache.kafka.common.resource.ResourceType;
import org.jspecify.annotations.Nullable;

/**
 * Stops the writers of a source's topics: by their state at Tidemark, and by an ACL at Kafka. Open
 * transactions can still end.
 */
final class SourceFence {
  private static final AccessControlEntry DENY_WRITE =
      new AccessControlEntry("User:*", "*", AclOperation.WRITE, AclPermissionType.DENY);

  /** Kafka writes ACLs to ZooKeeper one by one, and a request that times out is sent again. */
  private static final int MAX_ACLS_PER_REQUEST = 200;

  private final Site source;
  private final boolean isTidemark;

  SourceFence(Site source) throws IOException {
    this.source = source;
    this.isTidemark = source.calls().isTidemark();
  }

  static AclBinding aclOf(String topic) {
    return new AclBinding(
        new ResourcePattern(ResourceType.TOPIC, topic, PatternType.LITERAL), DENY_WRITE);
  }

  /** Whether an ACL has the form of a fence. */
  static boolean isFence(AclBinding acl) {
    return acl.equals(aclOf(acl.pattern().name()));
  }

  private static AclBindingFilter allOnTopics() {
    return new AclBindingFilter(
        new ResourcePatternFilter(ResourceType.TOPIC, null, PatternType.ANY),
        AccessControlEntryFilter.ANY);
  }

  /** Null if the source has no authorizer. */
  private @Nullable Collection<AclBinding> acls() throws IOException, InterruptedException {
    try {
      return await(
          "read the ACLs of " + source.side(), source.admin().describeAcls(allOnTopics()).values());
    } catch (IOException e) {
      if (e.getCause() instanceof SecurityDisabledException) {
        return null;
      }
      throw e;
    }
  }

  /** Those of the source's topics that are fenced. */
  List<TopicFacts> fenced(List<TopicFacts> originals) throws IOException, InterruptedException {
    if (isTidemark) {
      return originals.stream()
          .filter(topic -> topic.link().state() == TopicLink.State.FENCED)
          .toList();
    }
    Set<AclBinding> acls = Set.copyOf(Objects.requireNonNullElse(acls(), List.of()));
    return originals.stream().filter(topic -> acls.contains(aclOf(topic.name()))).toList();
  }

  /** Fails if the topics cannot be fenced, or if a fence would lock out their readers. */
  void requirePossible(List<TopicFacts> originals)
      throws CommandException, IOException, InterruptedException {
    if (isTidemark) {
      source.validateState(originals, TopicLink.State.FENCED);
      return;
    }
    Collection<AclBinding> acls = acls();
    if (acls == null) {
      throw CommandException.failed(
          "the source has no authorizer, so it cannot be fenced; stop its producers, and promote with --source-stopped");
    }
    requireAlterRight();
    for (TopicFacts topic : originals) {
      var matching = new ResourcePatternFilter(ResourceType.TOPIC, topic.name(), PatternType.MATCH);
      if (acls.stream().noneMatch(acl -> matching.matches(acl.pattern()))) {
        throw CommandException.failed(
            "%s has no ACL at the source, so a fence would lock out its readers, the link among them; grant them Read there first: kafka-acls.sh --add --allow-principal USER --operation Read --operation DescribeConfigs --topic %s"
                .formatted(topic.name(), topic.name()));
      }
    }
  }

  /** CreateAcls has no dry run. A source that reports no rights at all is not judged. */
  private void requireAlterRight() throws CommandException, IOException, InterruptedException {
    var options = new DescribeClusterOptions().includeAuthorizedOperations(true);
    Set<AclOperation> rights;
    try {
      rights =
          await(
              "reach " + source.side(),
              source.admin().describeCluster(options).authorizedOperations());
    } catch (IOException e) {
      if (e.getCause() instanceof UnsupportedVersionException) {
        return;
      }
      throw e;
    }
    if (rights != null && !rights.isEmpty() && !rights.contains(AclOperation.ALTER)) {
      throw CommandException.failed(
          "fencing needs Alter on the source's cluster; grant it to the user of --source-command-config");
    }
  }

  /** Returns once every broker enforces the fence. */
  void raise(List<TopicFacts> originals, Polling polling)
      throws CommandException, IOException, InterruptedException {
    if (isTidemark) {
      source.setState(originals, TopicLink.State.FENCED, polling);
      return;
    }
    List<AclBinding> acls = aclsOf(originals);
    for (var some : batches(acls)) {
      await("fence " + source.side(), source.admin().createAcls(some).all());
    }
    source.awaitEveryBroker("the fence", polling, broker -> listedBy(broker).containsAll(acls));
  }

  void lift(List<TopicFacts> originals, Polling polling)
      throws CommandException, IOException, InterruptedException {
    if (isTidemark) {
      source.setState(originals, TopicLink.State.WRITABLE, polling);
      return;
    }
    List<AclBinding> acls = aclsOf(originals);
    for (var some : batches(acls)) {
      await(
          "lift the fence of " + source.side(),
          source.admin().deleteAcls(some.stream().map(AclBinding::toFilter).toList()).all());
    }
    source.awaitEveryBroker(
        "the end of the fence", polling, broker -> Collections.disjoint(listedBy(broker), acls));
  }

  private static List<List<AclBinding>> batches(List<AclBinding> acls) {
    return IntStream.iterate(0, start -> start < acls.size(), start -> start + MAX_ACLS_PER_REQUEST)
        .mapToObj(start -> acls.subList(start, Math.min(acls.size(), start + MAX_ACLS_PER_REQUEST)))
        .toList();
  }

  private static List<AclBinding> aclsOf(List<TopicFacts> topics) {
    return topics.stream().map(topic -> aclOf(topic.name())).toList();
  }

  private Set<AclBinding> listedBy(Node broker) throws IOException {
    var request = new DescribeAclsRequest.Builder(allOnTopics()).build().data();
    var response =
        (DescribeAclsResponseData) source.calls().call(broker, request, ClusterCalls.TIMEOUT_MS);
    ClusterCalls.check("DescribeAcls", response.errorCode(), response.errorMessage());
    return Set.copyOf(DescribeAclsResponse.aclBindings(response.resources()));
  }

  /**
   * The source's topics that these follow or have followed, unless they are mirrors themselves now.
   */
  static List<TopicFacts> originals(Site source, List<TopicFacts> topics)
      throws IOException, InterruptedException {
    // Only Tidemark's configs matter here, and Kafka may read each topic's from ZooKeeper.
    SortedMap<String, TopicFacts> found =
        source.topics(Site.namesOf(topics), source.calls().isTidemark());
    List<TopicFacts> originals = new ArrayList<>();
    for (TopicFacts topic : topics) {
      TopicFacts original = found.get(topic.name());
      if (original != null && topic.follows(original) && !original.link().isMirror()) {
        originals.add(original);
      }
    }
    return originals;
  }

  /**
   * The originals that were promoted after their topics here. The later promotion holds, so they
   * must not be fenced.
   */
  static List<TopicFacts> movedBack(List<TopicFacts> topics, List<TopicFacts> originals) {
    Map<String, Integer> promotions =
        topics.stream()
            .filter(topic -> topic.link().isPromoted())
            .collect(Collectors.toMap(TopicFacts::name, topic -> topic.link().firstEpoch()));
    return originals.stream()
        .filter(
            one -> one.link().firstEpoch() > promotions.getOrDefault(one.name(), Integer.MAX_VALUE))
        .toList();
  }
}
