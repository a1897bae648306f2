package dev.tidemark.bench.workload;

import dev.tidemark.bench.load.JavaClients;
import dev.tidemark.bench.load.KeyedProducers;
import dev.tidemark.bench.load.ReadingGroups;
import dev.tidemark.bench.load.Topic;
import dev.tidemark.bench.report.Samples;
import dev.tidemark.bench.rig.Cluster;
import dev.tidemark.bench.rig.ClusterSpec;
import dev.tidemark.bench.rig.Topics;
import java.util.List;
import java.util.Map;
import org.apache.kafka.clients.admin.ScramCredentialInfo;
import org.apache.kafka.clients.admin.ScramMechanism;
import org.apache.kafka.clients.admin.UserScramCredentialUpsertion;
import org.apache.kafka.common.acl.AccessControlEntry;
import org.apache.kafka.common.acl.AclBinding;
import org.apache.kafka.common.acl.AclOperation;
import org.apache.kafka.common.acl.AclPermissionType;
import org.apache.kafka.common.resource.PatternType;
import org.apache.kafka.common.resource.ResourcePattern;
import org.apache.kafka.common.resource.ResourceType;

/** Applications on Kafka's Java clients, against a cluster that is secured as in production. */
final class ProductionLoad implements AutoCloseable {
  static final ClusterSpec CLUSTER =
      ClusterSpec.THREE_NODES
          .with(ClusterSpec.Listeners.SCRAM)
          .with(
              Map.of(
                  "authorizer.class.name",
                  "org.apache.kafka.metadata.authorizer.StandardAuthorizer",
                  "super.users",
                  "User:CN=node"));

  static final String DESCRIPTION =
      """
      Three nodes with TLS on every listener, SCRAM and ACLs. 50 Java producers with lz4 and
      otherwise their defaults send keyed JSON of about 500 B to 100 partitions. Three groups of two
      Java consumers read it and commit.
      """;

  private static final int PRODUCERS = 50;
  private static final int PARTITIONS = 100;
  private static final int GROUPS = 3;
  private static final int MEMBERS = 2;
  private static final int RECORDS_PER_SECOND = 1_000;
  private static final String USER = "application";
  private static final String PASSWORD = "benchmark";

  private final Trial trial;
  private final Cluster cluster;
  private final Topic topic;
  private final KeyedProducers producers;
  private final ReadingGroups groups;

  /** Starts the cluster and the clients. Call {@link #warmUp} next. */
  ProductionLoad(Trial trial, Cluster cluster) throws Exception {
    this.trial = trial;
    this.cluster = cluster;
    cluster.start();
    addUser(cluster);
    // It is created last, so a broker that leads its partitions also has the user and the ACLs.
    this.topic = cluster.topics().create(trial.sizing.partitions(PARTITIONS));
    JavaClients clients = cluster.clientsOf(USER, PASSWORD);
    this.producers = new KeyedProducers(clients, topic, trial.sizing.count(PRODUCERS));
    this.groups = new ReadingGroups(clients, topic, GROUPS, MEMBERS);
  }

  private static void addUser(Cluster cluster) throws Exception {
    var credential = new ScramCredentialInfo(ScramMechanism.SCRAM_SHA_512, 4096);
    cluster
        .admin()
        .alterUserScramCredentials(
            List.of(new UserScramCredentialUpsertion(USER, credential, PASSWORD)))
        .all()
        .get();
    List<AclBinding> acls =
        List.of(
            allow(AclOperation.WRITE, ResourceType.TOPIC, Topics.PREFIX),
            allow(AclOperation.READ, ResourceType.TOPIC, Topics.PREFIX),
            allow(AclOperation.READ, ResourceType.GROUP, ReadingGroups.PREFIX));
    cluster.admin().createAcls(acls).all().get();
  }

  private static AclBinding allow(AclOperation operation, ResourceType type, String prefix) {
    return new AclBinding(
        new ResourcePattern(type, prefix, PatternType.PREFIXED),
        new AccessControlEntry("User:" + USER, "*", operation, AclPermissionType.ALLOW));
  }

  /** The rate at which the sides' costs are compared. */
  int equalRate() {
    return trial.sizing.count(RECORDS_PER_SECOND);
  }

  void warmUp() throws Exception {
    producers.connect(cluster.size());
    awaitConsumers();
    WarmUp.untilSteady(
        trial,
        cluster,
        "The load",
        80,
        () -> {
          Samples _ = offer(equalRate(), 5);
          return (double) equalRate();
        });
  }

  /** Writes at a fixed rate until every group has read it all. Returns the producers' latencies. */
  Samples offer(int recordsPerSecond, double seconds) throws Exception {
    double[] latenciesMs = producers.latenciesMs(recordsPerSecond, seconds);
    awaitConsumers();
    return new Samples(latenciesMs);
  }

  private void awaitConsumers() throws Exception {
    cluster.await("the consumers", () -> groups.haveRead(records()));
  }

  /** Includes the record with which each partition was created. */
  long records() {
    return topic.leaders().size() + producers.sent();
  }

  /** Throws unless the topic has exactly the acknowledged records. */
  void verify() throws Exception {
    cluster.topics().requireRecords(topic, records());
  }

  @Override
  public void close() {
    groups.close();
    producers.close();
  }
}
