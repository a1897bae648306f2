package dev.tidemark.server.declared;

import java.math.BigDecimal;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.apache.kafka.common.quota.ClientQuotaEntity;
import org.jspecify.annotations.Nullable;

/** Converts between quotas and entries of the file, whose keys are those of {@code quota set}. */
final class QuotaEntries {
  private static final String DEFAULT = "default-";
  private static final List<String> TYPES =
      List.of(ClientQuotaEntity.USER, ClientQuotaEntity.CLIENT_ID, ClientQuotaEntity.IP);

  /** Kafka's quotas. The cluster says which of them it supports. */
  private static final List<String> QUOTAS =
      List.of(
          "producer_byte_rate",
          "consumer_byte_rate",
          "request_percentage",
          "controller_mutation_rate",
          "connection_creation_rate");

  private static final List<String> KEYS =
      Stream.concat(
              TYPES.stream().flatMap(type -> Stream.of(type, DEFAULT + type)), QUOTAS.stream())
          .toList();

  private QuotaEntries() {}

  static void read(YamlValue entry, Map<ClientQuotaEntity, Map<String, Double>> quotas)
      throws DeclarationException {
    Map<String, YamlValue> fields = entry.fields(KEYS);
    ClientQuotaEntity entity = entity(fields);
    Map<String, Double> values = new TreeMap<>();
    for (String key : QUOTAS) {
      YamlValue value = fields.get(key);
      if (value != null) {
        if (!value.text().matches("[0-9]{1,19}(\\.[0-9]{1,30})?([eE][+]?[0-9]{1,2})?")) {
          throw value.error(key + " must be a number without a unit, not '" + value.text() + "'");
        }
        values.put(key, Double.valueOf(value.text()));
      }
    }
    if (entity.entries().isEmpty() || values.isEmpty()) {
      throw entry.error(
          "a quota needs a user, default-user, client-id or default-client-id, and a limit such as producer_byte_rate");
    }
    if (quotas.putIfAbsent(entity, values) != null) {
      throw entry.error("there is an entry for " + describe(entity) + " already; join the two");
    }
  }

  private static ClientQuotaEntity entity(Map<String, YamlValue> fields)
      throws DeclarationException {
    Map<String, @Nullable String> parts = new HashMap<>();
    for (String type : TYPES) {
      YamlValue named = fields.get(type);
      YamlValue isDefault = fields.get(DEFAULT + type);
      if (isDefault != null && isDefault.flag()) {
        if (named != null) {
          throw named.error("give either %s or %s".formatted(type, DEFAULT + type));
        }
        parts.put(type, null);
      } else if (named != null) {
        parts.put(type, named.text());
      }
    }
    return new ClientQuotaEntity(parts);
  }

  static List<Map<String, Object>> write(Map<ClientQuotaEntity, Map<String, Double>> quotas) {
    List<Map<String, Object>> entries = new ArrayList<>();
    quotas.entrySet().stream()
        .sorted(Comparator.comparing(one -> describe(one.getKey())))
        .forEach(one -> {
          Map<String, Object> entry = fields(one.getKey());
          new TreeMap<>(one.getValue()).forEach((key, value) -> entry.put(key, text(value)));
          entries.add(entry);
        });
    return entries;
  }

  private static Map<String, Object> fields(ClientQuotaEntity entity) {
    Map<String, Object> fields = new LinkedHashMap<>();
    for (String type : TYPES) {
      String name = entity.entries().get(type);
      if (name != null) {
        fields.put(type, name);
      } else if (entity.entries().containsKey(type)) {
        fields.put(DEFAULT + type, true);
      }
    }
    return fields;
  }

  static String describe(ClientQuotaEntity entity) {
    return fields(entity).entrySet().stream()
        .map(one -> one.getKey() + (one.getValue() instanceof String name ? " " + name : ""))
        .collect(Collectors.joining(" with "));
  }

  static String text(double value) {
    return BigDecimal.valueOf(value).stripTrailingZeros().toPlainString();
  }
}
