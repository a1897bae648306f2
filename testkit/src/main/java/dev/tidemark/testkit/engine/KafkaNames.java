package dev.tidemark.testkit.engine;

import java.util.Arrays;
import java.util.Locale;
import java.util.stream.Collectors;
import org.apache.kafka.common.protocol.ApiKeys;
import org.apache.kafka.common.protocol.Errors;

/** Resolves the API and error names that tests pass. */
final class KafkaNames {
  private KafkaNames() {}

  /** Returns the canonical name. Rejects a name that is not a client API. */
  static String api(String name) {
    String wanted = canonical(name);
    return ApiKeys.clientApis().stream()
        .map(Enum::name)
        .filter(wanted::equals)
        .findFirst()
        .orElseThrow(() ->
            new IllegalArgumentException(
                "'%s' is not a Kafka client API; give one of %s"
                    .formatted(
                        name,
                        ApiKeys.clientApis().stream()
                            .map(Enum::name)
                            .sorted()
                            .collect(Collectors.joining(", ")))));
  }

  /** Returns the canonical name. Rejects a name that is not a Kafka error. */
  static String error(String name) {
    String wanted = canonical(name);
    return Arrays.stream(Errors.values())
        .filter(error -> error != Errors.NONE)
        .map(Enum::name)
        .filter(wanted::equals)
        .findFirst()
        .orElseThrow(() ->
            new IllegalArgumentException(
                "'%s' is not a Kafka error; give a name from Kafka's Errors, such as %s"
                    .formatted(name, "NOT_ENOUGH_REPLICAS or NOT_LEADER_OR_FOLLOWER")));
  }

  private static String canonical(String name) {
    return name.strip().toUpperCase(Locale.ROOT).replace('-', '_').replace(' ', '_');
  }
}
