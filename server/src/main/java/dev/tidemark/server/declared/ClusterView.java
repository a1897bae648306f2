package dev.tidemark.server.declared;

import dev.tidemark.server.declared.ClusterReader.ExistingTopic;
import java.util.Collection;
import java.util.Map;
import java.util.Set;
import org.apache.kafka.clients.admin.ScramMechanism;
import org.apache.kafka.common.acl.AclBinding;
import org.apache.kafka.common.quota.ClientQuotaEntity;

/** What a file is compared with. A broker's view may lag behind the controller's. Calls block. */
interface ClusterView {
  /** The caller may change the set. */
  Set<String> topicNames() throws DeclarationException, InterruptedException;

  /** Leaves out a topic that was deleted meanwhile. The caller may change the map. */
  Map<String, ExistingTopic> topics(Collection<String> names)
      throws DeclarationException, InterruptedException;

  /** The iterations of each user's mechanisms. */
  Map<String, Map<ScramMechanism, Integer>> users()
      throws DeclarationException, InterruptedException;

  Set<AclBinding> acls() throws DeclarationException, InterruptedException;

  Map<ClientQuotaEntity, Map<String, Double>> quotas()
      throws DeclarationException, InterruptedException;
}
