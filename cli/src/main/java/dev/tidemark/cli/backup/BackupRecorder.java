package dev.tidemark.cli.backup;

import dev.tidemark.cli.backup.store.Generation;
import dev.tidemark.cli.backup.transfer.ClusterAccess;
import dev.tidemark.cli.backup.transfer.ClusterException;
import dev.tidemark.cli.backup.transfer.Retries;
import dev.tidemark.cli.common.BootstrapOptions;
import dev.tidemark.cli.common.CommandText;
import dev.tidemark.cli.common.TextTable;
import dev.tidemark.metadata.BackupKeys;
import dev.tidemark.metadata.ClusterFeatures;
import dev.tidemark.metadata.MetadataBootstrap;
import java.time.Duration;
import java.util.HashMap;
import java.util.Map;
import java.util.Optional;
import org.apache.kafka.clients.admin.AlterConfigsOptions;
import org.apache.kafka.clients.admin.DescribeFeaturesOptions;
import org.apache.kafka.common.config.ConfigResource;
import org.apache.kafka.common.errors.AuthorizationException;

/**
 * Records a complete generation in its cluster, whose nodes then report its age. A failure is only
 * a note, since the generation is safe.
 */
record BackupRecorder(ClusterAccess cluster, BootstrapOptions bootstrap) {
  /** Enough for an election. A backup must not wait long for a quorum that is lost. */
  private static final Duration TIMEOUT = Duration.ofSeconds(15);

  private static final int REQUEST_TIMEOUT_MS = 5_000;
  private static final ConfigResource CLUSTER = new ConfigResource(ConfigResource.Type.BROKER, "");

  /** Without {@code maxAge}, the cluster keeps its limit. */
  void record(Generation generation, Optional<Duration> maxAge) throws InterruptedException {
    Map<String, String> configs = new HashMap<>();
    configs.put(BackupKeys.TIMESTAMP, Long.toString(generation.timeMs()));
    maxAge.ifPresent(limit -> configs.put(BackupKeys.MAX_AGE, Long.toString(limit.toMillis())));
    Duration allowed = cluster.retries.timeout();
    Retries retries = new Retries(allowed.compareTo(TIMEOUT) < 0 ? allowed : TIMEOUT);
    try {
      if (!reportsBackups(retries)) {
        note("The brokers need Tidemark 0.4.0 or later for that; upgrade them");
        return;
      }
      var options = new AlterConfigsOptions().timeoutMs(REQUEST_TIMEOUT_MS);
      retries.call(
          "change the cluster's configs",
          () ->
              cluster
                  .admin
                  .incrementalAlterConfigs(Map.of(CLUSTER, ClusterAccess.setting(configs)), options)
                  .all()
                  .get());
    } catch (ClusterException e) {
      note(
          e.getCause() instanceof AuthorizationException
              ? "An administrator allows that with: tidemark acl add --principal %s --operation alter --cluster"
                  .formatted(CommandText.quote(bootstrap.principal().orElse("User:NAME")))
              : "The command " + e.getMessage() + "; see 'tidemark doctor'");
    }
  }

  private boolean reportsBackups(Retries retries) throws ClusterException, InterruptedException {
    var options = new DescribeFeaturesOptions().timeoutMs(REQUEST_TIMEOUT_MS);
    var levels =
        retries
            .call(
                "describe the features",
                () -> cluster.admin.describeFeatures(options).featureMetadata().get())
            .supportedFeatures()
            .get(MetadataBootstrap.TIDEMARK_FEATURE);
    return levels != null && levels.maxVersion() >= ClusterFeatures.UPGRADED_FORMAT_LEVEL;
  }

  private static void note(String remedy) {
    System.err.println(
        "Note: the cluster has not recorded this backup, so 'doctor' and the alert do not know its age. "
            + TextTable.escape(remedy));
  }
}
