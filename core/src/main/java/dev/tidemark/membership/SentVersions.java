package dev.tidemark.membership;

import org.apache.kafka.common.protocol.ApiKeys;

/**
 * The version of each request that a broker sends to the controller. Nodes may run different
 * releases, so a new version is first sent one release after it is first supported.
 */
final class SentVersions {
  private SentVersions() {}

  static short of(ApiKeys api) {
    return switch (api) {
      case BROKER_REGISTRATION -> 4;
      case BROKER_HEARTBEAT -> 1;
      case ALTER_PARTITION -> 3;
      case ALLOCATE_PRODUCER_IDS, ASSIGN_REPLICAS_TO_DIRS, ENVELOPE -> 0;
      default ->
          throw new IllegalArgumentException("Brokers do not send " + api + " to the controller");
    };
  }
}
