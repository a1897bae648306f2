package dev.tidemark.cli.feature;

import static java.util.Objects.requireNonNull;

import dev.tidemark.cli.cluster.Brokers;
import dev.tidemark.cli.cluster.Topics;
import dev.tidemark.cli.common.AdminCommand;
import dev.tidemark.cli.common.CommandException;
import dev.tidemark.metadata.ClusterFeatures;
import dev.tidemark.metadata.MetadataBootstrap;
import dev.tidemark.metadata.ReplicaTargets;
import java.util.List;
import java.util.Map;
import java.util.stream.Collectors;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.admin.ConfigEntry;
import org.apache.kafka.clients.admin.ConfigEntry.ConfigSource;
import org.apache.kafka.clients.admin.FeatureUpdate;
import org.apache.kafka.clients.admin.FinalizedVersionRange;
import org.apache.kafka.clients.admin.TopicDescription;
import org.apache.kafka.clients.admin.UpdateFeaturesOptions;
import org.apache.kafka.common.errors.AuthorizationException;
import org.apache.kafka.server.common.ShareVersion;
import org.apache.kafka.server.common.StreamsVersion;
import picocli.CommandLine.Command;

/** {@code tidemark feature upgrade}. */
@Command(
    name = "upgrade",
    description =
        "Raises tidemark.version, share.version and streams.version to this release's levels. Upgrade all brokers and controllers first. This ends the way back: afterward, no node can return to an earlier release.")
final class FeatureUpgradeCommand extends AdminCommand {
  @Override
  protected boolean needsController() {
    return true;
  }

  @Override
  protected void run(Admin admin) throws CommandException, InterruptedException {
    boolean hadMarks =
        ClusterFeatures.hasCurrentFormat(await(admin.describeFeatures().featureMetadata()));
    raiseTo(MetadataBootstrap.supportedFeatures(), admin);
    if (!hadMarks) {
      try {
        listFixedTopics(admin);
      } catch (CommandException e) {
        System.err.println(
            "Warning: the topics that lack replicas cannot be listed: " + e.getMessage());
      }
    }
  }

  /** Nothing has recorded whether an existing topic took the default or was given its number. */
  private static void listFixedTopics(Admin admin) throws CommandException, InterruptedException {
    Map<String, String> configured = staticConfigs(admin);
    List<String> few =
        await(admin.describeTopics(await(admin.listTopics().names())).allTopicNames())
            .values()
            .stream()
            .filter(
                one -> Topics.replicationFactor(one) < ReplicaTargets.of(one.name(), configured))
            .map(TopicDescription::name)
            .sorted()
            .toList();
    if (!few.isEmpty()) {
      System.err.printf(
          "Existing topics with fewer replicas than the default do not gain any as the cluster grows. To let them, run:%n  tidemark topic set-replication-factor default %s%s%n",
          few.getFirst().startsWith("-") ? "-- " : "", String.join(" ", few));
    }
  }

  /** What a broker's server.properties sets; nothing if this user may not see that. */
  private static Map<String, String> staticConfigs(Admin admin)
      throws CommandException, InterruptedException {
    var broker = Brokers.ids(admin).stream().limit(1).map(Brokers::resource).toList();
    try {
      return await(admin.describeConfigs(broker).all()).values().stream()
          .flatMap(config -> config.entries().stream())
          .filter(one -> one.source() == ConfigSource.STATIC_BROKER_CONFIG && one.value() != null)
          .collect(Collectors.toMap(ConfigEntry::name, ConfigEntry::value));
    } catch (CommandException e) {
      if (e.getCause() instanceof AuthorizationException) {
        return Map.of();
      }
      throw e;
    }
  }

  /** Leaves a level alone that a later release has raised further. */
  static void raiseTo(Map<String, Short> levels, Admin admin)
      throws CommandException, InterruptedException {
    var finalized = await(admin.describeFeatures().featureMetadata()).finalizedFeatures();
    for (String feature :
        List.of(
            MetadataBootstrap.TIDEMARK_FEATURE,
            ShareVersion.FEATURE_NAME,
            StreamsVersion.FEATURE_NAME)) {
      short level = requireNonNull(levels.get(feature));
      FinalizedVersionRange current = finalized.get(feature);
      if (current != null && current.maxVersionLevel() > level) {
        level = current.maxVersionLevel();
      } else {
        FeatureUpdate update = new FeatureUpdate(level, FeatureUpdate.UpgradeType.UPGRADE);
        await(admin.updateFeatures(Map.of(feature, update), new UpdateFeaturesOptions()).all());
      }
      System.out.println(feature + " is at level " + level + ".");
      if (feature.equals(MetadataBootstrap.TIDEMARK_FEATURE)) {
        System.err.println("This ends the way back: no node can return to an earlier release.");
      }
    }
  }
}
