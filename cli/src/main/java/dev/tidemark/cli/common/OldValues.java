package dev.tidemark.cli.common;

import java.math.BigDecimal;
import java.util.Collection;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.TreeMap;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.admin.Config;
import org.apache.kafka.clients.admin.DescribeConfigsOptions;
import org.apache.kafka.common.config.ConfigResource;
import org.apache.kafka.common.quota.ClientQuotaEntity;
import org.apache.kafka.common.quota.ClientQuotaFilter;

/** What a command is about to overwrite, so that the user can undo the change. */
public record OldValues(List<String> lines) {
  public static final OldValues UNKNOWN =
      new OldValues(List.of("The old values could not be read."));
  private static final int TIMEOUT_MS = 5_000;

  /** A failure to read them does not stop the change, which may be the remedy for it. */
  public static OldValues ofConfigs(Admin admin, ConfigResource resource, Collection<String> keys)
      throws InterruptedException {
    try {
      Config config =
          Objects.requireNonNull(
              AdminCommand.await(
                      admin
                          .describeConfigs(
                              List.of(resource), new DescribeConfigsOptions().timeoutMs(TIMEOUT_MS))
                          .all())
                  .get(resource));
      return new OldValues(
          keys.stream()
              .map(config::get)
              .filter(one -> one != null && one.value() != null)
              .map(one ->
                  "%s was %s%s."
                      .formatted(
                          one.name(),
                          one.value().isEmpty() ? "empty" : one.value(),
                          one.isDefault() ? " by default" : ""))
              .toList());
    } catch (CommandException e) {
      return UNKNOWN;
    }
  }

  public static OldValues ofQuotas(Admin admin, ClientQuotaEntity entity, Collection<String> keys)
      throws InterruptedException {
    try {
      Map<String, Double> quotas =
          AdminCommand.await(admin.describeClientQuotas(ClientQuotaFilter.all()).entities())
              .getOrDefault(entity, Map.of());
      return new OldValues(
          new TreeMap<>(quotas)
              .entrySet().stream()
                  .filter(one -> keys.contains(one.getKey()))
                  .map(one ->
                      "%s was %s."
                          .formatted(
                              one.getKey(),
                              BigDecimal.valueOf(one.getValue())
                                  .stripTrailingZeros()
                                  .toPlainString()))
                  .toList());
    } catch (CommandException e) {
      return UNKNOWN;
    }
  }

  /** On standard error, since scripts read the output. */
  public void print() {
    lines.forEach(line -> System.err.println(TextTable.escape(line)));
  }
}
