package dev.tidemark.bench.workload;

import java.util.Map;

/** The topic configs that make either product sync or not, since their defaults differ. */
final class Syncing {
  private Syncing() {}

  static Map<String, String> configs(boolean syncs) {
    return Map.of("flush.messages", String.valueOf(syncs ? 1 : Long.MAX_VALUE));
  }
}
