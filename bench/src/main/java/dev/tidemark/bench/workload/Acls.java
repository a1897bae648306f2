package dev.tidemark.bench.workload;

import dev.tidemark.bench.rig.Cluster;
import dev.tidemark.bench.rig.ClusterSpec;
import dev.tidemark.bench.rig.Topics;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import org.apache.kafka.common.acl.AccessControlEntry;
import org.apache.kafka.common.acl.AclBinding;
import org.apache.kafka.common.acl.AclOperation;
import org.apache.kafka.common.acl.AclPermissionType;
import org.apache.kafka.common.resource.PatternType;
import org.apache.kafka.common.resource.ResourcePattern;
import org.apache.kafka.common.resource.ResourceType;

/** Measures the cost to writers of an authorizer with many ACLs. */
final class Acls extends Variants {
  private static final int ACLS_PER_REQUEST = 1_000;

  /**
   * Nodes authenticate only on the controller listener, so clients and followers are not super
   * users and their requests are checked against the ACLs.
   */
  static final Map<String, String> AUTHORIZER =
      Map.of(
          "authorizer.class.name", "org.apache.kafka.metadata.authorizer.StandardAuthorizer",
          "super.users", "User:node",
          "allow.everyone.if.no.acl.found", "true",
          "listener.security.protocol.map", "CONTROLLER:SASL_PLAINTEXT,PLAINTEXT:PLAINTEXT",
          "sasl.mechanism.controller.protocol", "PLAIN",
          "listener.name.controller.sasl.enabled.mechanisms", "PLAIN",
          "listener.name.controller.plain.sasl.jaas.config",
              "org.apache.kafka.common.security.plain.PlainLoginModule required"
                  + " username=\"node\" password=\"bench\" user_node=\"bench\";");

  private static final Variant SECURED =
      new Variant("ACLs", ClusterSpec.THREE_NODES.with(AUTHORIZER));

  Acls() {
    super(
        "acls",
        "Two clusters of three nodes take turns: one without an authorizer, one with 10,000 ACLs.",
        List.of(new Variant("no authorizer", ClusterSpec.THREE_NODES), SECURED),
        WriteLoad.UNBATCHED,
        WriteLoad.BATCHED);
  }

  @Override
  void prepare(Trial trial, Variant variant, Cluster cluster) throws Exception {
    if (!variant.equals(SECURED)) {
      return;
    }
    List<AclBinding> acls = new ArrayList<>();
    acls.add(allow("ANONYMOUS", Topics.PREFIX, PatternType.PREFIXED));
    for (int i = 1; i < trial.sizing.count(10_000); i++) {
      PatternType type = i % 2 == 0 ? PatternType.LITERAL : PatternType.PREFIXED;
      acls.add(allow("user-" + i % 100, "application-" + i, type));
    }
    for (int first = 0; first < acls.size(); first += ACLS_PER_REQUEST) {
      int end = Math.min(acls.size(), first + ACLS_PER_REQUEST);
      cluster.admin().createAcls(acls.subList(first, end)).all().get();
    }
  }

  static AclBinding allow(String user, String topic, PatternType type) {
    return new AclBinding(
        new ResourcePattern(ResourceType.TOPIC, topic, type),
        new AccessControlEntry("User:" + user, "*", AclOperation.ALL, AclPermissionType.ALLOW));
  }
}
