package dev.tidemark.cli.quota;

import dev.tidemark.cli.common.AdminCommand;
import dev.tidemark.cli.common.CommandException;
import java.math.BigDecimal;
import java.util.ArrayList;
import java.util.List;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.common.quota.ClientQuotaAlteration;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Parameters;

/** {@code tidemark quota set}. */
@Command(name = "set", description = "Sets quotas. Each broker enforces them separately.")
final class QuotaSetCommand extends AdminCommand {
  @Mixin QuotaTarget target = new QuotaTarget();

  @Parameters(
      paramLabel = "KEY=VALUE",
      arity = "1..*",
      description = QuotaTarget.KEYS + ". Rates are in bytes per second.")
  List<String> quotas = new ArrayList<>();

  private final List<ClientQuotaAlteration.Op> ops = new ArrayList<>();

  @Override
  protected void validateArguments() throws CommandException {
    var _ = target.entity();
    for (String quota : quotas) {
      String[] pair = quota.split("=", 2);
      QuotaTarget.requireKey(pair[0]);
      try {
        double value = new BigDecimal(pair.length < 2 ? "" : pair[1]).doubleValue();
        ops.add(new ClientQuotaAlteration.Op(pair[0], value));
      } catch (NumberFormatException e) {
        throw CommandException.usage("write " + pair[0] + "=NUMBER, without a unit");
      }
    }
  }

  @Override
  protected boolean needsController() {
    return true;
  }

  @Override
  protected void run(Admin admin) throws CommandException, InterruptedException {
    target.alter(admin, ops);
    System.out.println("Set " + String.join(", ", quotas) + ".");
  }
}
