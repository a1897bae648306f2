/**
 * Topics, ACLs, users and quotas from a file; see docs/run/apply.md. A {@link Declaration} is read
 * from a file or a cluster, and a {@link Plan} is the difference between the two. Only Kafka's
 * public APIs are used, so the cluster may be Kafka.
 */
@NullMarked
package dev.tidemark.server.declared;

import org.jspecify.annotations.NullMarked;
