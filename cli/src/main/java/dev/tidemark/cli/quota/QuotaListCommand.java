package dev.tidemark.cli.quota;

import static org.apache.kafka.common.quota.ClientQuotaEntity.CLIENT_ID;
import static org.apache.kafka.common.quota.ClientQuotaEntity.USER;

import dev.tidemark.cli.common.AdminCommand;
import dev.tidemark.cli.common.CommandException;
import dev.tidemark.cli.common.OutputOptions;
import dev.tidemark.cli.common.TextTable;
import java.math.BigDecimal;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.common.quota.ClientQuotaEntity;
import org.apache.kafka.common.quota.ClientQuotaFilter;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;

/** {@code tidemark quota list}. */
@Command(name = "list", description = "Lists all quotas.")
final class QuotaListCommand extends AdminCommand {
  @Mixin OutputOptions output = new OutputOptions();

  @Override
  protected void run(Admin admin) throws CommandException, InterruptedException {
    var quotas =
        new ArrayList<>(
            await(admin.describeClientQuotas(ClientQuotaFilter.all()).entities()).entrySet());
    quotas.sort(
        Map.Entry.comparingByKey(
            Comparator.comparing((ClientQuotaEntity entity) -> displayName(entity, USER))
                .thenComparing(entity -> displayName(entity, CLIENT_ID))));
    List<Map<String, Object>> documents = new ArrayList<>();
    TextTable table = new TextTable("USER", "CLIENT-ID", "QUOTA", "VALUE");
    for (var ofEntity : quotas) {
      ClientQuotaEntity entity = ofEntity.getKey();
      Map<String, Double> values = new TreeMap<>(ofEntity.getValue());
      Map<String, Object> document = new LinkedHashMap<>();
      document.put("entity", new TreeMap<>(entity.entries()));
      document.put("quotas", values);
      documents.add(document);
      values.forEach((key, value) ->
          table.add(
              displayName(entity, USER),
              displayName(entity, CLIENT_ID),
              key,
              BigDecimal.valueOf(value).stripTrailingZeros().toPlainString()));
    }
    output.print(documents, table::print);
  }

  private static String displayName(ClientQuotaEntity entity, String type) {
    String name = entity.entries().getOrDefault(type, "");
    return name == null ? "<default>" : name;
  }
}
