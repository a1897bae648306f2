package dev.tidemark.cli.quota;

import dev.tidemark.cli.common.AdminCommand;
import dev.tidemark.cli.common.CommandException;
import dev.tidemark.quota.QuotaType;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.common.quota.ClientQuotaAlteration;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Parameters;

/** {@code tidemark quota unset}. */
@Command(name = "unset", description = "Removes quotas; the next less specific one then applies.")
final class QuotaUnsetCommand extends AdminCommand {
  @Mixin QuotaTarget target = new QuotaTarget();

  @Parameters(paramLabel = "KEY", description = QuotaTarget.KEYS + ". Default: all three.")
  List<String> keys = new ArrayList<>();

  @Override
  protected void validateArguments() throws CommandException {
    var _ = target.entity();
    for (String key : keys) {
      QuotaTarget.requireKey(key);
    }
  }

  @Override
  protected boolean needsController() {
    return true;
  }

  @Override
  protected void run(Admin admin) throws CommandException, InterruptedException {
    List<String> removed =
        keys.isEmpty()
            ? Arrays.stream(QuotaType.values()).map(QuotaType::key).toList()
            : keys.stream().distinct().toList();
    target.alter(
        admin, removed.stream().map(key -> new ClientQuotaAlteration.Op(key, null)).toList());
    System.out.println("Unset " + String.join(", ", removed) + ".");
  }
}
