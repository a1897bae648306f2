package dev.tidemark.cli.feature;

import dev.tidemark.cli.common.AdminCommand;
import dev.tidemark.cli.common.CommandException;
import dev.tidemark.metadata.MetadataBootstrap;
import java.util.Map;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.admin.FeatureUpdate;
import org.apache.kafka.clients.admin.UpdateFeaturesOptions;
import picocli.CommandLine.Command;

/** {@code tidemark feature upgrade}. */
@Command(
    name = "upgrade",
    description =
        "Raises tidemark.version to this release's level. Upgrade all brokers and controllers first.")
final class FeatureUpgradeCommand extends AdminCommand {
  @Override
  protected boolean needsController() {
    return true;
  }

  @Override
  protected void run(Admin admin) throws CommandException, InterruptedException {
    String feature = MetadataBootstrap.TIDEMARK_FEATURE;
    FeatureUpdate update =
        new FeatureUpdate(MetadataBootstrap.TIDEMARK_LEVEL, FeatureUpdate.UpgradeType.UPGRADE);
    await(admin.updateFeatures(Map.of(feature, update), new UpdateFeaturesOptions()).all());
    System.out.println(feature + " is at level " + update.maxVersionLevel() + ".");
  }
}
