package dev.tidemark.cli.user;

import dev.tidemark.cli.common.AdminCommand;
import dev.tidemark.cli.common.CommandException;
import dev.tidemark.cli.common.OutputOptions;
import dev.tidemark.cli.common.TextTable;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.admin.ScramCredentialInfo;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;

/** {@code tidemark user list}. */
@Command(name = "list", description = "Lists each user's SCRAM mechanisms.")
final class UserListCommand extends AdminCommand {
  @Mixin OutputOptions output = new OutputOptions();

  @Override
  protected void run(Admin admin) throws CommandException, InterruptedException {
    List<Map<String, Object>> documents = new ArrayList<>();
    TextTable table = new TextTable("USER", "MECHANISM", "ITERATIONS");
    for (var user : new TreeMap<>(await(admin.describeUserScramCredentials().all())).values()) {
      List<ScramCredentialInfo> credentials = new ArrayList<>(user.credentialInfos());
      credentials.sort(Comparator.comparing(ScramCredentialInfo::mechanism));
      for (ScramCredentialInfo credential : credentials) {
        Map<String, Object> document = new LinkedHashMap<>();
        document.put("user", user.name());
        document.put("mechanism", credential.mechanism().mechanismName());
        document.put("iterations", credential.iterations());
        documents.add(document);
        table.add(document.values().toArray());
      }
    }
    output.print(documents, table::print);
  }
}
