package dev.tidemark.server.declared;

import dev.tidemark.metadata.CommitConfig;
import dev.tidemark.metadata.DefaultReplicaMarks;
import dev.tidemark.metadata.SchemasTopic;
import dev.tidemark.protocol.TopicLink;
import java.util.Collection;
import java.util.EnumMap;
import java.util.EnumSet;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.admin.Config;
import org.apache.kafka.clients.admin.ConfigEntry;
import org.apache.kafka.clients.admin.DescribeClusterOptions;
import org.apache.kafka.clients.admin.DescribeTopicsOptions;
import org.apache.kafka.clients.admin.PartitionReassignment;
import org.apache.kafka.clients.admin.ScramMechanism;
import org.apache.kafka.clients.admin.TopicDescription;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.acl.AclBinding;
import org.apache.kafka.common.acl.AclBindingFilter;
import org.apache.kafka.common.acl.AclOperation;
import org.apache.kafka.common.config.ConfigResource;
import org.apache.kafka.common.errors.ClusterAuthorizationException;
import org.apache.kafka.common.errors.SecurityDisabledException;
import org.apache.kafka.common.errors.UnknownTopicOrPartitionException;
import org.apache.kafka.common.errors.UnsupportedVersionException;
import org.apache.kafka.common.quota.ClientQuotaEntity;
import org.apache.kafka.common.quota.ClientQuotaFilter;
import org.jspecify.annotations.Nullable;

/** Reads what a cluster has, from whichever brokers the admin client picks. */
public final class ClusterReader implements ClusterView {
  private final Admin admin;

  /**
   * An existing topic.
   *
   * @param effective the values of all configs, with the defaults
   * @param isMirror whether a link manages it
   */
  record ExistingTopic(
      int partitions,
      int replicationFactor,
      Map<String, String> configs,
      Map<String, String> effective,
      boolean isMirror,
      boolean mayDelete) {
    int mark() {
      return DefaultReplicaMarks.of(effective);
    }

    /** Null if the topic follows the default. It has fewer replicas while it awaits brokers. */
    @Nullable Integer chosenReplicas() {
      return mark() == DefaultReplicaMarks.DEFAULT ? null : Math.max(replicationFactor, mark());
    }
  }

  public ClusterReader(Admin admin) {
    this.admin = admin;
  }

  /** Reads these sections. Those that the cluster does not support are left out of the result. */
  public Declaration read(Set<Kind> wanted) throws DeclarationException, InterruptedException {
    Set<Kind> sections = EnumSet.noneOf(Kind.class);
    Map<String, DeclaredTopic> topics = new TreeMap<>();
    Map<String, DeclaredUser> users = new TreeMap<>();
    Map<AclBinding, String> acls = new HashMap<>();
    Map<ClientQuotaEntity, Map<String, Double>> quotas = new HashMap<>();
    for (Kind kind : wanted) {
      try {
        switch (kind.section()) {
          case USERS -> users().forEach((name, credentials) -> users.put(name, user(credentials)));
          case ACLS -> acls().forEach(acl -> acls.put(acl, ""));
          case QUOTAS -> quotas.putAll(quotas());
          default ->
              topics(topicNames().stream().filter(name -> !isSystemTopic(name)).toList())
                  .forEach((name, one) ->
                      topics.put(
                          name,
                          new DeclaredTopic(
                              one.partitions(), one.chosenReplicas(), one.configs())));
        }
        sections.add(kind.section());
      } catch (DeclarationException e) {
        if (!(e.getCause() instanceof UnsupportedVersionException
            || e.getCause() instanceof SecurityDisabledException)) {
          throw e;
        }
      }
    }
    return new Declaration(sections, topics, users, acls, quotas);
  }

  private static DeclaredUser user(Map<ScramMechanism, Integer> credentials) {
    Set<Integer> iterations = Set.copyOf(credentials.values());
    return new DeclaredUser(
        credentials.keySet(), iterations.size() == 1 ? iterations.iterator().next() : null, null);
  }

  /** Whether the name is of the kind that brokers and schema registries give their own topics. */
  static boolean isSystemTopic(String name) {
    return name.startsWith("__") || name.equals(SchemasTopic.NAME);
  }

  @Override
  public Set<String> topicNames() throws DeclarationException, InterruptedException {
    return new TreeSet<>(AdminCalls.await(admin.listTopics().names(), "list the topics"));
  }

  @Override
  public Map<String, ExistingTopic> topics(Collection<String> names)
      throws DeclarationException, InterruptedException {
    Map<String, ExistingTopic> topics = new TreeMap<>();
    Map<TopicPartition, PartitionReassignment> moves = names.isEmpty() ? Map.of() : moves();
    for (List<String> batch : AdminCalls.batches(names, name -> 5)) {
      var descriptions =
          admin
              .describeTopics(batch, new DescribeTopicsOptions().includeAuthorizedOperations(true))
              .topicNameValues();
      var configs =
          admin.describeConfigs(batch.stream().map(ClusterReader::resource).toList()).values();
      for (String name : batch) {
        try {
          String what = "describe topic " + name;
          topics.put(
              name,
              topic(
                  AdminCalls.await(Objects.requireNonNull(descriptions.get(name)), what),
                  AdminCalls.await(Objects.requireNonNull(configs.get(resource(name))), what),
                  moves));
        } catch (DeclarationException e) {
          if (!(e.getCause() instanceof UnknownTopicOrPartitionException)) {
            throw e;
          }
        }
      }
    }
    return topics;
  }

  static ConfigResource resource(String topic) {
    return new ConfigResource(ConfigResource.Type.TOPIC, topic);
  }

  /** Empty if the user may not list them, or the cluster is older than Kafka 2.4. */
  private Map<TopicPartition, PartitionReassignment> moves()
      throws DeclarationException, InterruptedException {
    try {
      return AdminCalls.await(admin.listPartitionReassignments().reassignments(), "list the moves");
    } catch (DeclarationException e) {
      if (e.getCause() instanceof ClusterAuthorizationException
          || e.getCause() instanceof UnsupportedVersionException) {
        return Map.of();
      }
      throw e;
    }
  }

  private static ExistingTopic topic(
      TopicDescription topic, Config config, Map<TopicPartition, PartitionReassignment> moves) {
    Map<String, String> own = new TreeMap<>();
    Map<String, String> effective = new HashMap<>();
    for (ConfigEntry entry : config.entries()) {
      if (entry.value() != null) {
        effective.put(entry.name(), entry.value());
        if (entry.source() == ConfigEntry.ConfigSource.DYNAMIC_TOPIC_CONFIG) {
          own.put(entry.name(), entry.value());
        }
      }
    }
    boolean isMirror =
        own.containsKey(TopicLink.NAME)
            && !TopicLink.State.WRITABLE.word().equals(own.get(TopicLink.STATE));
    // A partition that is being moved has its old and its new replicas.
    int replicas =
        topic.partitions().stream()
            .mapToInt(one -> {
              var move = moves.get(new TopicPartition(topic.name(), one.partition()));
              return move == null
                  ? one.replicas().size()
                  : move.replicas().size() - move.removingReplicas().size();
            })
            .min()
            .orElse(1);
    Set<AclOperation> allowed = topic.authorizedOperations();
    return new ExistingTopic(
        topic.partitions().size(),
        replicas,
        declarable(own),
        effective,
        isMirror,
        allowed == null || allowed.contains(AclOperation.DELETE));
  }

  /** A topic's own configs, without those that the cluster manages. */
  static Map<String, String> declarable(Map<String, String> own) {
    Map<String, String> configs = new TreeMap<>(own);
    if (own.containsKey(CommitConfig.DRAINING)) {
      configs.remove(CommitConfig.SLACK); // it was unset, and stays until the switch is complete
    }
    configs.keySet().removeIf(DeclaredTopic::isManagedConfig);
    return configs;
  }

  @Override
  public Map<String, Map<ScramMechanism, Integer>> users()
      throws DeclarationException, InterruptedException {
    Map<String, Map<ScramMechanism, Integer>> users = new TreeMap<>();
    AdminCalls.await(admin.describeUserScramCredentials().all(), "list the users")
        .forEach((name, user) -> {
          Map<ScramMechanism, Integer> credentials = new EnumMap<>(ScramMechanism.class);
          user.credentialInfos().forEach(one -> credentials.put(one.mechanism(), one.iterations()));
          users.put(name, credentials);
        });
    return users;
  }

  @Override
  public Set<AclBinding> acls() throws DeclarationException, InterruptedException {
    return new HashSet<>(
        AdminCalls.await(admin.describeAcls(AclBindingFilter.ANY).values(), "list the ACLs"));
  }

  @Override
  public Map<ClientQuotaEntity, Map<String, Double>> quotas()
      throws DeclarationException, InterruptedException {
    return AdminCalls.await(
        admin.describeClientQuotas(ClientQuotaFilter.all()).entities(), "list the quotas");
  }

  /** Whether the user may change ACLs and users, for which Kafka has no validate-only request. */
  boolean mayAlterCluster() throws DeclarationException, InterruptedException {
    var options = new DescribeClusterOptions().includeAuthorizedOperations(true);
    Set<AclOperation> allowed =
        AdminCalls.await(
            admin.describeCluster(options).authorizedOperations(), "describe the cluster");
    return allowed == null || allowed.contains(AclOperation.ALTER);
  }
}
