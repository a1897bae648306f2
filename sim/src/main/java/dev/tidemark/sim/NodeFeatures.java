package dev.tidemark.sim;

import dev.tidemark.config.AuthorizerConfigs;
import dev.tidemark.config.HeapBudget;
import dev.tidemark.config.SupportedConfigs;
import dev.tidemark.metadata.HealingConfig;
import dev.tidemark.protocol.AdminRequests;
import dev.tidemark.sim.check.Violations;
import dev.tidemark.sim.fault.Emphasis;
import dev.tidemark.sim.load.DeniedClient;
import dev.tidemark.virtual.SeededRandomness;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import org.apache.kafka.common.acl.AclOperation;
import org.apache.kafka.common.acl.AclPermissionType;
import org.apache.kafka.common.config.ConfigResource;
import org.apache.kafka.common.message.AlterClientQuotasRequestData;
import org.apache.kafka.common.message.AlterClientQuotasResponseData;
import org.apache.kafka.common.message.CreateAclsRequestData;
import org.apache.kafka.common.message.CreateAclsResponseData;
import org.apache.kafka.common.message.IncrementalAlterConfigsResponseData;
import org.apache.kafka.common.protocol.ApiKeys;
import org.apache.kafka.common.protocol.Errors;
import org.apache.kafka.common.quota.ClientQuotaEntity;
import org.apache.kafka.common.resource.PatternType;
import org.apache.kafka.common.resource.ResourceType;

/** Draws and enables the node-level features of a run. */
final class NodeFeatures {
  private static final String DENIED_TOPIC = "vault";

  /**
   * The minimum heap per partition of the main topic. That topic's producers are never idle, so the
   * state of all of them must fit.
   */
  private static final int MIN_HEAP_BYTES = 100 << 10;

  /** An upper bound of the average, with the other topics' share. */
  private static final int STORED_BYTES_PER_RECORD = 200;

  private static final int PERCENT_LOG_DIRS = 40;
  private static final int PERCENT_OTHERS = 25;
  private static final int PERCENT_HEALING = 50;
  private static final int PERCENT_DRAWN_CONFIGS = 75;
  private static final List<String> LOG_DIRS = List.of("data", "second", "third");

  /** No journal, one that is often full, and two that wrap during a run. */
  private static final List<String> JOURNAL_BYTES = List.of("0", "40000", "400000", "4000000");

  private final SimulatedCluster cluster;
  private final SeededRandomness randomness;
  private final Coverage coverage;
  private final int recordsPerSecond;
  private final int partitions;

  NodeFeatures(SimulatedCluster cluster, Coverage coverage, Layout layout, Emphasis emphasis) {
    this.cluster = cluster;
    this.randomness = cluster.randomness("features");
    this.coverage = coverage;
    this.recordsPerSecond = layout.recordsPerSecond();
    this.partitions = layout.partitions();
    draw(Feature.DRAWN_CONFIGS, has(Feature.DEFAULTS) ? 0 : PERCENT_DRAWN_CONFIGS);
    draw(Feature.LOG_DIRS, emphasis == Emphasis.DISKS ? 2 * PERCENT_LOG_DIRS : PERCENT_LOG_DIRS);
    draw(Feature.AUTHORIZER, PERCENT_OTHERS);
    draw(Feature.CLIENT_QUOTAS, PERCENT_OTHERS);
    draw(Feature.RACKS, PERCENT_OTHERS);
    draw(Feature.THROTTLED_REPLICATION, PERCENT_OTHERS);
    draw(Feature.SMALL_HEAP, has(Feature.DEFAULTS) ? 0 : PERCENT_OTHERS);
    draw(Feature.MISCONFIGURED_BROKER, PERCENT_OTHERS);
    draw(Feature.HEALING, has(Feature.SPARE_BROKERS) ? PERCENT_HEALING : 0);
  }

  private void draw(Feature feature, int percent) {
    boolean _ = coverage.addIf(feature, randomness.fork(feature.name()).chance(percent));
  }

  boolean has(Feature feature) {
    return coverage.features().contains(feature);
  }

  /** One node's {@code server.properties}. */
  Map<String, String> ofNode(int id, String roles, Map<String, String> common) {
    SeededRandomness own = randomness.fork("node " + id);
    Map<String, String> configs = new TreeMap<>(common);
    if (has(Feature.DRAWN_CONFIGS)) {
      DrawnConfigs.ofNode(own).forEach(configs::putIfAbsent);
    }
    if (has(Feature.SYNCS) && !has(Feature.DEFAULTS)) {
      SeededRandomness sizes = own.fork("journal");
      configs.putIfAbsent(
          "tidemark.journal.bytes", JOURNAL_BYTES.get(sizes.nextInt(JOURNAL_BYTES.size())));
    }
    if (has(Feature.LOG_DIRS) && roles.contains("broker")) {
      configs.put(
          "log.dirs", String.join(",", LOG_DIRS.subList(0, 1 + own.nextInt(LOG_DIRS.size()))));
    }
    if (has(Feature.RACKS) && roles.contains("broker")) {
      configs.put("broker.rack", own.fork("rack").chance(50) ? "east" : "west");
      configs.put("replica.selector.class", SupportedConfigs.RACK_AWARE_REPLICA_SELECTOR);
    }
    if (has(Feature.AUTHORIZER)) {
      configs.put("authorizer.class.name", AuthorizerConfigs.STANDARD_AUTHORIZER);
      configs.put("allow.everyone.if.no.acl.found", "true");
      // A controller serves only super users until it has loaded the ACLs.
      configs.put("listener.security.protocol.map", "PLAINTEXT:PLAINTEXT,CONTROLLER:SSL");
      configs.put("super.users", "User:node");
      cluster.network.certify(cluster.hostOf(id), "node");
    }
    if (has(Feature.HEALING)) {
      SeededRandomness healing = own.fork("healing");
      configs.put(HealingConfig.ENABLE, "true");
      configs.put(HealingConfig.GROW_INTERNAL_TOPICS, "true");
      configs.put(
          HealingConfig.DELAY_MS,
          String.valueOf(HealingConfig.MIN_DELAY_MS + healing.nextInt(3_000)));
      configs.put(
          HealingConfig.THROTTLED_RATE,
          String.valueOf((10L + healing.nextInt(50)) * recordsPerSecond * STORED_BYTES_PER_RECORD));
      configs.put(HealingConfig.MAX_DISK_PERCENT, String.valueOf(50 + healing.nextInt(51)));
    }
    coverage.addNodeConfigs(configs.keySet());
    return configs;
  }

  /** Gives the brokers small heaps, if that feature is enabled. Call before the nodes start. */
  void limitHeaps() {
    if (has(Feature.SMALL_HEAP)) {
      SeededRandomness sizes = randomness.fork("heap");
      int minBytes = MIN_HEAP_BYTES * partitions;
      cluster
          .brokers()
          .forEach(
              node -> node.limitHeap(new HeapBudget((long) minBytes + sizes.nextInt(minBytes))));
    }
  }

  /** A topic's configs in addition to those that its workload needs. */
  Map<String, String> ofTopic(String name) {
    SeededRandomness own = randomness.fork("topic " + name);
    Map<String, String> configs = new TreeMap<>();
    if (has(Feature.DRAWN_CONFIGS)) {
      configs.putAll(DrawnConfigs.ofTopic(own));
    }
    if (has(Feature.THROTTLED_REPLICATION)) {
      configs.put("leader.replication.throttled.replicas", "*");
      configs.put("follower.replication.throttled.replicas", "*");
    }
    return configs;
  }

  /**
   * Creates a topic that ACLs deny to clients, and a client that tries to use it. The ACLs precede
   * the topic in the metadata log, so no broker may ever serve it.
   */
  void denyOneTopic(Violations violations) {
    if (!has(Feature.AUTHORIZER)) {
      return;
    }
    var acl =
        new CreateAclsRequestData.AclCreation()
            .setResourceType(ResourceType.TOPIC.code())
            .setResourceName(DENIED_TOPIC)
            .setResourcePatternType(PatternType.LITERAL.code())
            .setPrincipal("User:*")
            .setHost("*")
            .setPermissionType(AclPermissionType.DENY.code());
    List<CreateAclsRequestData.AclCreation> acls =
        List.of(
            acl.duplicate()
                .setPermissionType(AclPermissionType.ALLOW.code())
                .setOperation(AclOperation.ALL.code()),
            acl.duplicate().setOperation(AclOperation.READ.code()),
            acl.duplicate().setOperation(AclOperation.WRITE.code()));
    cluster
        .call(
            1,
            ApiKeys.CREATE_ACLS,
            3,
            new CreateAclsRequestData().setCreations(acls),
            CreateAclsResponseData.class)
        .results()
        .forEach(result -> require(result.errorCode()));
    require(cluster.create(1, DENIED_TOPIC, 1, DrawnTopics.REPLICAS).code());
    new DeniedClient(cluster, DENIED_TOPIC, violations);
  }

  /**
   * Sets quotas and replication throttles on the running cluster. They delay bursts, but stay above
   * the steady load.
   */
  void setRates() {
    int bytesPerSecond = Math.max(200, recordsPerSecond) * (100 + randomness.nextInt(400));
    if (has(Feature.CLIENT_QUOTAS)) {
      var entry = new AlterClientQuotasRequestData.EntryData();
      entry
          .entity()
          .add(
              new AlterClientQuotasRequestData.EntityData()
                  .setEntityType(ClientQuotaEntity.CLIENT_ID)
                  .setEntityName(null));
      for (String key : List.of("producer_byte_rate", "consumer_byte_rate")) {
        entry
            .ops()
            .add(new AlterClientQuotasRequestData.OpData().setKey(key).setValue(bytesPerSecond));
      }
      var request = new AlterClientQuotasRequestData().setEntries(List.of(entry));
      require(
          cluster
              .call(1, ApiKeys.ALTER_CLIENT_QUOTAS, 1, request, AlterClientQuotasResponseData.class)
              .entries()
              .get(0)
              .errorCode());
    }
    if (has(Feature.THROTTLED_REPLICATION)) {
      // Fetches of in-sync followers count against the rate, and a leader may have four followers.
      int rate = 4 * Math.max(bytesPerSecond, recordsPerSecond * STORED_BYTES_PER_RECORD);
      Map<String, String> rates = new LinkedHashMap<>();
      for (String role : List.of("leader", "follower")) {
        rates.put(role + ".replication.throttled.rate", String.valueOf(rate));
      }
      var request = AdminRequests.alterConfigs(ConfigResource.Type.BROKER, "", rates);
      require(
          cluster
              .call(
                  1,
                  ApiKeys.INCREMENTAL_ALTER_CONFIGS,
                  1,
                  request,
                  IncrementalAlterConfigsResponseData.class)
              .responses()
              .get(0)
              .errorCode());
    }
  }

  private static void require(short errorCode) {
    if (errorCode != Errors.NONE.code()) {
      throw new IllegalStateException("The setup failed with " + Errors.forCode(errorCode));
    }
  }
}
