package dev.tidemark.cli.link;

import dev.tidemark.cli.common.CommandException;
import dev.tidemark.cli.common.TextTable;
import dev.tidemark.config.SupportedConfigs;
import dev.tidemark.metadata.LinkConfig;
import dev.tidemark.server.link.TopicSync;
import java.io.IOException;
import java.util.List;
import java.util.Map;
import org.apache.kafka.common.Node;
import org.apache.kafka.common.config.ConfigResource;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;

/** {@code tidemark link create}. */
@Command(
    name = "create",
    description =
        "Creates a link. Every broker needs LINK.properties in its tidemark.link.config.dir, with the source's address and credentials.")
final class LinkCreateCommand extends ChangeCommand {
  @Mixin LinkOptions options = new LinkOptions();
  @Mixin SourceOptions source = new SourceOptions();

  @Override
  protected void validateArguments() throws CommandException {
    LinkOptions.requireValidName(name);
    if (options.topics == null) {
      throw CommandException.usage(
          "--topics is missing; give a pattern such as 'orders|payments' or '.*'");
    }
  }

  @Override
  void change(Site local, Changes changes)
      throws CommandException, IOException, InterruptedException {
    Map<String, String> configs = options.configs(name);
    source.connect(other -> {
      String clusterId = LinkOptions.sourceId(local, other);
      configs.put(LinkConfig.key(name, LinkConfig.CLUSTER_ID), clusterId);
      Map<String, String> defaults = local.defaults();
      if (!defaults.entrySet().containsAll(configs.entrySet())) {
        LinkConfig existing = LinkConfig.all(defaults).get(name);
        if (existing != null) {
          throw conflictWith(existing, clusterId);
        }
        create(local, other, configs, changes);
      }
    });
  }

  private CommandException conflictWith(LinkConfig existing, String clusterId) {
    return CommandException.failed(
        existing.clusterId().equals(clusterId)
            ? "the link %s exists with other settings; see 'tidemark link alter --help'"
                .formatted(name)
            : "the link %s follows the cluster %s, not %s; correct the source's address, or first run 'tidemark link delete %s'"
                .formatted(name, TextTable.escape(existing.clusterId()), clusterId, name));
  }

  private void create(Site local, Site other, Map<String, String> configs, Changes changes)
      throws CommandException, IOException, InterruptedException {
    requireConfigDirs(local);
    LinkConfig link = LinkOptions.parse(name, configs);
    TopicSync plan = TopicSync.plan(link, other.admin(), local.admin());
    LinkOptions.store(
        local,
        configs,
        "create the link %s to the cluster %s".formatted(name, link.clusterId()),
        changes);
    results.put("topics", plan.newTopics());
    changes.note(
        plan.newTopics().isEmpty()
            ? "It has no new topic to mirror yet."
            : "It mirrors " + String.join(", ", plan.newTopics()) + ".");
    plan.problems().forEach(changes::note);
    if (!plan.skipped().isEmpty() || !plan.configsLeftBehind().isEmpty()) {
      changes.note(
          "Some topics or configs may stay behind; see 'tidemark link check %s'.".formatted(name));
    }
  }

  private void requireConfigDirs(Site local) throws CommandException, IOException {
    String key = SupportedConfigs.TIDEMARK_LINK_CONFIG_DIR.name();
    for (Node broker : local.calls().brokers()) {
      if (!broker.isFenced()
          && local
              .calls()
              .configs(broker, ConfigResource.Type.BROKER, List.of(broker.idString()), List.of(key))
              .getOrDefault(broker.idString(), Map.of())
              .getOrDefault(key, "")
              .isEmpty()) {
        throw CommandException.failed(
            "broker %d has no %s; set it on every broker, to a directory with %s.properties, and restart them"
                .formatted(broker.id(), key, name));
      }
    }
  }
}
