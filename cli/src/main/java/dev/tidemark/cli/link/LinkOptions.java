package dev.tidemark.cli.link;

import static dev.tidemark.server.link.Calls.await;
import static java.util.Objects.requireNonNull;

import dev.tidemark.cli.common.CommandException;
import dev.tidemark.cli.common.DurationConverter;
import dev.tidemark.cli.common.FailureText;
import dev.tidemark.cli.common.Polling;
import dev.tidemark.cli.common.SizeConverter;
import dev.tidemark.cli.common.TextTable;
import dev.tidemark.metadata.LinkConfig;
import dev.tidemark.metadata.RejectedException;
import dev.tidemark.server.link.TopicSync;
import java.io.IOException;
import java.time.Duration;
import java.util.Collection;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import org.apache.kafka.clients.admin.AlterConfigOp;
import org.apache.kafka.clients.admin.AlterConfigsOptions;
import org.apache.kafka.common.config.ConfigResource;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine;
import picocli.CommandLine.Option;

/** The options that set a link's configs. */
final class LinkOptions {
  private static final Duration STORE_TIMEOUT = Duration.ofSeconds(15);

  @Option(
      names = "--topics",
      paramLabel = "REGEX",
      description = "The topics to mirror, as an RE2 pattern that matches whole names.")
  @Nullable String topics;

  @Option(
      names = "--groups",
      paramLabel = "REGEX",
      description = "The consumer groups whose offsets follow. A new link has none by default.")
  @Nullable String groups;

  @Option(
      names = "--rate",
      paramLabel = "RATE",
      description =
          "How much each broker may copy, such as 20MB/s; 0 pauses the link. A new link is unlimited by default.")
  @Nullable String rate;

  @Option(
      names = "--sync-interval",
      paramLabel = "DURATION",
      converter = DurationConverter.class,
      description =
          "How often topics, configs and group offsets are copied. A new link has 5s by default.")
  @Nullable Duration syncInterval;

  /** The given options as a link's configs. */
  Map<String, String> configs(String link) throws CommandException {
    Map<String, String> configs = new TreeMap<>();
    if (topics != null) {
      configs.put(LinkConfig.key(link, LinkConfig.TOPICS), topics);
    }
    if (groups != null) {
      configs.put(LinkConfig.key(link, LinkConfig.GROUPS), groups);
    }
    if (rate != null) {
      configs.put(LinkConfig.key(link, LinkConfig.RATE), String.valueOf(bytesPerSecond(rate)));
    }
    if (syncInterval != null) {
      configs.put(
          LinkConfig.key(link, LinkConfig.SYNC_INTERVAL_MS),
          String.valueOf(syncInterval.toMillis()));
    }
    return configs;
  }

  private static long bytesPerSecond(String text) throws CommandException {
    try {
      return text.equals("unlimited")
          ? Long.MAX_VALUE
          : new SizeConverter().convert(text).longValue();
    } catch (CommandLine.TypeConversionException e) {
      throw CommandException.usage("--rate: " + e.getMessage() + ", or unlimited");
    }
  }

  /** Has the controller validate a link's configs and, unless this is a dry run, store them. */
  static void store(Site local, Map<String, String> configs, String change, Changes changes)
      throws CommandException, IOException, InterruptedException {
    Map<ConfigResource, Collection<AlterConfigOp>> request =
        Map.of(Site.DEFAULTS, TopicSync.setting(configs));
    await(
        change,
        local
            .admin()
            .incrementalAlterConfigs(
                request, new AlterConfigsOptions().validateOnly(changes.isDryRun()))
            .all());
    changes.make(
        change,
        () ->
            local.awaitEveryBroker(
                "the link's configs",
                new Polling(STORE_TIMEOUT),
                broker ->
                    local
                        .calls()
                        .configs(
                            broker,
                            ConfigResource.Type.BROKER,
                            List.of(""),
                            List.copyOf(configs.keySet()))
                        .getOrDefault("", Map.of())
                        .entrySet()
                        .containsAll(configs.entrySet())));
  }

  static void requireValidName(String name) throws CommandException {
    if (!LinkConfig.isValidName(name)) {
      throw CommandException.usage(
          "'%s' is not a valid name for a link; use up to 64 lower-case letters, digits, '-' and '_'"
              .formatted(TextTable.escape(name)));
    }
  }

  /** The cluster id for a new link. */
  static String sourceId(Site local, Site other)
      throws CommandException, IOException, InterruptedException {
    String clusterId = other.clusterId();
    if (clusterId.equals(local.clusterId())) {
      throw CommandException.failed(
          "the source is this cluster itself; give another cluster's address");
    }
    return clusterId;
  }

  /** Validates a link's configs as the controller would. */
  static LinkConfig parse(String name, Map<String, String> configs) throws CommandException {
    try {
      LinkConfig.check(LinkConfig.keys(name), configs);
    } catch (RejectedException e) {
      throw CommandException.usage(FailureText.of(e));
    }
    return requireNonNull(LinkConfig.all(configs).get(name));
  }
}
