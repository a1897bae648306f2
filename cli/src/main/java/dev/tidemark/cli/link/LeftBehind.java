package dev.tidemark.cli.link;

import static dev.tidemark.server.link.Calls.await;

import dev.tidemark.cli.common.FailureText;
import dev.tidemark.metadata.LinkConfig;
import dev.tidemark.server.link.GroupOffsets;
import dev.tidemark.server.link.TopicSync;
import java.io.IOException;
import java.util.ArrayList;
import java.util.Collection;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.TreeMap;
import java.util.function.Function;
import java.util.stream.Collectors;
import org.apache.kafka.common.acl.AclBindingFilter;
import org.apache.kafka.common.config.TopicConfig;
import org.apache.kafka.common.errors.SecurityDisabledException;
import org.apache.kafka.common.quota.ClientQuotaFilter;

/**
 * Lists what a source has that does not reach this cluster. A part that cannot be read is listed as
 * unknown.
 */
final class LeftBehind {
  private static final int MAX_PRINTED_NAMES = 10;

  private final Site local;
  private final Site source;
  private final List<Item> items = new ArrayList<>();

  /**
   * Things that stay behind for one reason. The component names are JSON fields.
   *
   * @param kind topics, configs, groups, share-groups, users, acls or quotas
   * @param names empty if they are unknown
   */
  record Item(String kind, List<String> names, String reason) {
    String sentence() {
      if (names.isEmpty()) {
        return "Not checked (%s): %s.".formatted(kind, reason);
      }
      int printed = Math.min(names.size(), MAX_PRINTED_NAMES);
      return "Left behind (%s): %s%s: %s."
          .formatted(
              kind,
              String.join(", ", names.subList(0, printed)),
              printed < names.size() ? " and %d more".formatted(names.size() - printed) : "",
              reason);
    }
  }

  private interface Names {
    Collection<String> read() throws IOException, InterruptedException;
  }

  private LeftBehind(Site local, Site source) {
    this.local = local;
    this.source = source;
  }

  /** Configs and groups are listed only for {@code topics}. */
  static List<Item> find(
      LinkConfig link, Site local, Site source, TopicSync plan, Set<String> topics)
      throws InterruptedException {
    LeftBehind left = new LeftBehind(local, source);
    Map<String, List<String>> byReason = new TreeMap<>();
    plan.skipped()
        .forEach((topic, reason) ->
            byReason.computeIfAbsent(reason, any -> new ArrayList<>()).add(topic));
    byReason.forEach((reason, names) -> left.items.add(new Item("topics", names, reason)));
    for (var config : plan.configsLeftBehind().entrySet()) {
      left.add(
          "configs",
          config.getKey()
              + (config.getKey().startsWith(TopicConfig.MIN_IN_SYNC_REPLICAS_CONFIG)
                  ? " is copied only to a mirror with as many replicas as at the source, and no value of its own"
                  : " is not copied; set it here if it is needed"),
          () -> config.getValue().stream().filter(topics::contains).toList());
    }
    plan.rejectedConfigs()
        .forEach((topic, reason) -> {
          if (topics.contains(topic)) {
            left.items.add(
                new Item(
                    "configs",
                    List.of(topic),
                    "its latest changes are rejected here (%s)".formatted(reason)));
          }
        });
    left.add("groups", "not matched by --groups", () -> left.groups(link, topics));
    left.add(
        "share-groups",
        "before their consumers move, set their start offsets here with 'tidemark group reset-offsets --share'",
        () -> source.offsets().shareGroups(".*"));
    left.add(
        "users",
        "create them here; see docs/secure/authentication.md",
        () ->
            left.onlyAtSource(site ->
                () ->
                    await(
                        "list the SCRAM users of " + site.side(),
                        site.admin().describeUserScramCredentials().users())));
    left.add(
        "acls",
        "'tidemark link sync-acls' copies those on topics, groups and transactional ids",
        () -> left.onlyAtSource(site -> () -> acls(site)));
    left.add(
        "quotas",
        "set them here; see docs/secure/quotas.md",
        () -> left.onlyAtSource(site -> () -> quotas(site)));
    return left.items;
  }

  private void add(String kind, String reason, Names names) throws InterruptedException {
    try {
      List<String> found = names.read().stream().sorted().toList();
      if (!found.isEmpty()) {
        items.add(new Item(kind, found, reason));
      }
    } catch (IOException e) {
      items.add(new Item(kind, List.of(), FailureText.clause(e)));
    }
  }

  private Set<String> onlyAtSource(Function<Site, Names> names)
      throws IOException, InterruptedException {
    Set<String> missing = new HashSet<>(names.apply(source).read());
    if (!missing.isEmpty()) {
      names.apply(local).read().forEach(missing::remove);
    }
    return missing;
  }

  private Set<String> groups(LinkConfig link, Set<String> topics)
      throws IOException, InterruptedException {
    List<String> others =
        source.offsets().groups("(?s).*").stream()
            .filter(LinkConfig.compile(link.groups()).negate())
            .toList();
    return GroupOffsets.groupsOf(source.offsets().read(others, topics, false));
  }

  private static List<String> acls(Site site) throws IOException, InterruptedException {
    try {
      return await(
              "read the ACLs of " + site.side(),
              site.admin().describeAcls(AclBindingFilter.ANY).values())
          .stream()
          .filter(acl -> !SourceFence.isFence(acl))
          .map(SyncAclsCommand::text)
          .toList();
    } catch (IOException e) {
      if (e.getCause() instanceof SecurityDisabledException) {
        return List.of();
      }
      throw e;
    }
  }

  private static List<String> quotas(Site site) throws IOException, InterruptedException {
    List<String> quotas = new ArrayList<>();
    await(
            "read the quotas of " + site.side(),
            site.admin().describeClientQuotas(ClientQuotaFilter.all()).entities())
        .forEach((entity, values) -> {
          String owner =
              entity.entries().entrySet().stream()
                  .map(one ->
                      one.getKey() + " " + Objects.requireNonNullElse(one.getValue(), "<default>"))
                  .sorted()
                  .collect(Collectors.joining(" and "));
          values.keySet().forEach(key -> quotas.add(key + " of " + owner));
        });
    return quotas;
  }
}
