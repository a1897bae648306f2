package dev.tidemark.cli.feature;

import dev.tidemark.cli.common.AdminCommand;
import dev.tidemark.cli.common.CommandException;
import dev.tidemark.cli.common.OutputOptions;
import dev.tidemark.cli.common.TextTable;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.admin.FeatureMetadata;
import org.apache.kafka.clients.admin.FinalizedVersionRange;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;

/** {@code tidemark feature list}. */
@Command(
    name = "list",
    description =
        "Lists each feature's level, and the highest that the responding broker supports.")
final class FeatureListCommand extends AdminCommand {
  @Mixin OutputOptions output = new OutputOptions();

  @Override
  protected void run(Admin admin) throws CommandException, InterruptedException {
    FeatureMetadata features = await(admin.describeFeatures().featureMetadata());
    List<Map<String, Object>> documents = new ArrayList<>();
    TextTable table = new TextTable("FEATURE", "LEVEL", "SUPPORTED");
    for (var supported : new TreeMap<>(features.supportedFeatures()).entrySet()) {
      FinalizedVersionRange finalized = features.finalizedFeatures().get(supported.getKey());
      Map<String, Object> document = new LinkedHashMap<>();
      document.put("feature", supported.getKey());
      document.put("level", finalized == null ? 0 : finalized.maxVersionLevel());
      document.put("supported", supported.getValue().maxVersion());
      documents.add(document);
      table.add(document.values().toArray());
    }
    output.print(documents, table::print);
  }
}
