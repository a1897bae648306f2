package dev.tidemark.controller.loop;

import dev.tidemark.controller.decision.Decision;
import dev.tidemark.env.Reply;
import java.util.function.Function;
import org.apache.kafka.image.MetadataImage;

/** A client's request that waits for its decision. The decider may run more than once. */
public record AdminOperation<T>(
    String client, Kind kind, Function<MetadataImage, Decision<T>> decider, Reply<T> reply) {
  /**
   * Operations of one kind may form a {@link SharedBatch}. Kinds do not mix, so that no batch both
   * creates and deletes a topic or an ACL.
   */
  public enum Kind {
    CREATE_TOPICS,
    DELETE_TOPICS,
    CREATE_PARTITIONS,
    CONFIGS,
    CREATE_ACLS,
    DELETE_ACLS,
    CREDENTIALS,
    QUOTAS,
    /** Depends on state that only a commit updates, such as the handovers of partitions. */
    UNSHARED
  }
}
