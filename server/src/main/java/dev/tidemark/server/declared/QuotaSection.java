package dev.tidemark.server.declared;

import dev.tidemark.server.declared.Change.Action;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.admin.AlterClientQuotasOptions;
import org.apache.kafka.common.quota.ClientQuotaAlteration;
import org.apache.kafka.common.quota.ClientQuotaEntity;

/** Sets and deletes quotas. */
final class QuotaSection implements Section {
  private final List<ClientQuotaAlteration> set = new ArrayList<>();
  private final List<ClientQuotaAlteration> deleted = new ArrayList<>();

  QuotaSection(
      Map<ClientQuotaEntity, Map<String, Double>> declared,
      Map<ClientQuotaEntity, Map<String, Double>> existing,
      Difference difference) {
    declared.forEach((entity, quotas) ->
        compare(entity, quotas, existing.getOrDefault(entity, Map.of()), difference));
    existing.entrySet().stream()
        .filter(one -> !declared.containsKey(one.getKey()))
        .sorted(Comparator.comparing(one -> QuotaEntries.describe(one.getKey())))
        .forEach(one -> compare(one.getKey(), Map.of(), one.getValue(), difference));
  }

  private void compare(
      ClientQuotaEntity entity,
      Map<String, Double> declared,
      Map<String, Double> existing,
      Difference difference) {
    String name = QuotaEntries.describe(entity);
    List<ClientQuotaAlteration.Op> sets = new ArrayList<>();
    List<ClientQuotaAlteration.Op> deletions = new ArrayList<>();
    declared.forEach((key, value) -> {
      Double before = existing.get(key);
      if (value.equals(before)) {
        return;
      }
      if (String.valueOf(entity.entries().get(ClientQuotaEntity.USER)).startsWith("User:")) {
        difference.problems.add("quota for " + name + ": leave out the prefix User:");
      }
      if (entity.entries().containsValue("*") || entity.entries().containsValue("<default>")) {
        difference.problems.add(
            "quota for "
                + name
                + ": that is taken as a name; for all, write 'default-user: true' or 'default-client-id: true'");
      }
      sets.add(new ClientQuotaAlteration.Op(key, value));
      String old = before == null ? "" : QuotaEntries.text(before) + " -> ";
      difference.changes.add(
          Change.of(
              before == null ? Action.ADD : Action.CHANGE,
              Kind.QUOTAS,
              name,
              key + " " + old + QuotaEntries.text(value)));
    });
    new TreeMap<>(existing)
        .forEach((key, value) -> {
          if (!declared.containsKey(key) && difference.deletes(Kind.QUOTAS, key + " of " + name)) {
            deletions.add(new ClientQuotaAlteration.Op(key, null));
            difference.changes.add(
                Change.of(Action.DELETE, Kind.QUOTAS, name, key + " " + QuotaEntries.text(value)));
          }
        });
    if (!sets.isEmpty()) {
      set.add(new ClientQuotaAlteration(entity, sets));
    }
    if (!deletions.isEmpty()) {
      deleted.add(new ClientQuotaAlteration(entity, deletions));
    }
  }

  @Override
  public void validate(Admin admin, Problems problems)
      throws DeclarationException, InterruptedException {
    send(admin, set, true, problems);
    send(admin, deleted, true, problems);
  }

  @Override
  public void put(Admin admin, Problems problems)
      throws DeclarationException, InterruptedException {
    send(admin, set, false, problems);
  }

  @Override
  public void delete(Admin admin, Problems problems)
      throws DeclarationException, InterruptedException {
    send(admin, deleted, false, problems);
  }

  private static void send(
      Admin admin, List<ClientQuotaAlteration> all, boolean validateOnly, Problems problems)
      throws DeclarationException, InterruptedException {
    var options = new AlterClientQuotasOptions().validateOnly(validateOnly);
    AdminCalls.inBatches(
        all,
        one -> one.ops().size(),
        batch -> admin.alterClientQuotas(batch, options).values(),
        entity -> "quota for " + QuotaEntries.describe(entity),
        problems);
  }
}
