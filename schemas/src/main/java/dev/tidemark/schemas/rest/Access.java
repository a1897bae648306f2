package dev.tidemark.schemas.rest;

import java.util.Collection;
import java.util.Set;

/** A user's permissions. The methods that require one throw if it is missing. Calls may block. */
public interface Access {
  /** For a cluster without an authorizer. */
  Access ALL =
      new Access() {
        @Override
        public Set<String> describable(Collection<String> topics) {
          return Set.copyOf(topics);
        }

        @Override
        public void require(Operation operation, String topic) {}

        @Override
        public void requireOnCluster() {}
      };

  /** Named as Kafka's. */
  enum Operation {
    DESCRIBE,
    WRITE,
    DELETE,
    ALTER_CONFIGS
  }

  Set<String> describable(Collection<String> topics);

  void require(Operation operation, String topic);

  /** Requires AlterConfigs on the cluster. */
  void requireOnCluster();

  /** The topic whose ACLs apply to a subject. */
  static String topicOf(String subject) {
    return subject.replaceFirst("(?<=.)-(key|value)$", "");
  }
}
