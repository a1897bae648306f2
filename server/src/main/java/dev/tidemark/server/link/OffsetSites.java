package dev.tidemark.server.link;

import static dev.tidemark.server.link.GroupOffsets.filter;

import dev.tidemark.link.OffsetSync;
import dev.tidemark.server.survey.ClusterCalls;
import java.io.IOException;
import java.util.Map;
import java.util.SortedMap;
import org.apache.kafka.clients.consumer.OffsetAndMetadata;

/**
 * The two clusters between which a link's group offsets are copied.
 *
 * @param calls reach the local cluster
 * @param transactionalId for commits to groups that have members
 */
public record OffsetSites(
    GroupOffsets source, GroupOffsets local, ClusterCalls calls, String transactionalId) {
  /**
   * Commits offsets here, also for groups with members, and returns the failures by group. The
   * members must not {@linkplain GroupMembers#mayRead read} those topics.
   */
  public SortedMap<String, IOException> commit(
      Map<OffsetSync.Key, OffsetAndMetadata> offsets, GroupMembers members)
      throws InterruptedException {
    var failures = local.commit(filter(offsets, key -> !members.hasMembers(key.group())));
    failures.putAll(
        new TransactionalCommit(local.admin(), calls, transactionalId)
            .commit(filter(offsets, key -> members.hasMembers(key.group()))));
    return failures;
  }
}
