package dev.tidemark.acl;

import java.net.InetAddress;
import org.apache.kafka.common.acl.AclOperation;
import org.apache.kafka.common.resource.ResourceType;
import org.apache.kafka.common.security.auth.KafkaPrincipal;
import org.jspecify.annotations.Nullable;

/**
 * Everything that a decision depends on besides the ACLs.
 *
 * @param name of the resource; null for any resource of the type
 */
record Check(
    KafkaPrincipal principal,
    InetAddress address,
    AclOperation operation,
    ResourceType type,
    @Nullable String name) {}
