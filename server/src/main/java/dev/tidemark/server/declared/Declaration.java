package dev.tidemark.server.declared;

import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.Map;
import java.util.Set;
import org.apache.kafka.common.acl.AclBinding;
import org.apache.kafka.common.quota.ClientQuotaEntity;

/**
 * The topics, users, ACLs and quotas of a file or of a cluster.
 *
 * @param sections the sections that are present; the maps of the others are empty
 * @param acls each with its place in the file, for messages
 */
public record Declaration(
    Set<Kind> sections,
    Map<String, DeclaredTopic> topics,
    Map<String, DeclaredUser> users,
    Map<AclBinding, String> acls,
    Map<ClientQuotaEntity, Map<String, Double>> quotas) {

  /** Returns a copy without a section. */
  public Declaration without(Kind section) {
    Set<Kind> left = new HashSet<>(sections);
    left.remove(section);
    return new Declaration(
        left,
        section == Kind.TOPICS ? Map.of() : topics,
        section == Kind.USERS ? Map.of() : users,
        section == Kind.ACLS ? Map.of() : acls,
        section == Kind.QUOTAS ? Map.of() : quotas);
  }

  /** Returns a copy whose topics fit on a small cluster for development or tests. */
  public Declaration fittedTo(int brokers) {
    Map<String, DeclaredTopic> fitted = new LinkedHashMap<>(topics);
    fitted.replaceAll((name, topic) -> topic.fittedTo(brokers));
    return new Declaration(sections, fitted, users, acls, quotas);
  }
}
