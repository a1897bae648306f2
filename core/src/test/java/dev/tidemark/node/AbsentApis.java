package dev.tidemark.node;

import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import org.apache.kafka.common.protocol.ApiKeys;

/**
 * The reasons, listed in docs/internals/differences.md, why some of Kafka's APIs are not supported.
 */
final class AbsentApis {
  private static final Map<String, List<ApiKeys>> REASONS = reasons();

  private AbsentApis() {}

  /** Groups the unsupported APIs by reason. Each must have one. */
  static Map<String, List<String>> byReason(List<ApiKeys> absent) {
    Map<String, List<String>> all = new LinkedHashMap<>();
    REASONS.forEach((reason, apis) -> {
      List<String> names = apis.stream().filter(absent::contains).map(api -> api.name).toList();
      if (!names.isEmpty()) {
        all.put(reason, names);
      }
    });
    for (ApiKeys api : absent) {
      if (REASONS.values().stream().noneMatch(apis -> apis.contains(api))) {
        throw new AssertionError(api.name + " is not answered, and no reason is given");
      }
    }
    return all;
  }

  private static Map<String, List<ApiKeys>> reasons() {
    Map<String, List<ApiKeys>> all = new LinkedHashMap<>();
    all.put(
        "`quorum remove-voter` and `broker retire` take a controller out instead",
        List.of(ApiKeys.UNREGISTER_CONTROLLER));
    all.put(
        "No client metrics plugin; Kafka also omits them without one",
        List.of(ApiKeys.GET_TELEMETRY_SUBSCRIPTIONS, ApiKeys.PUSH_TELEMETRY));
    return all;
  }
}
