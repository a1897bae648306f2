package dev.tidemark.cli.link;

import dev.tidemark.cli.common.AdminCommand;
import dev.tidemark.cli.common.CommandException;
import dev.tidemark.cli.common.DurationConverter;
import dev.tidemark.cli.common.FailureText;
import dev.tidemark.cli.common.OutputOptions;
import dev.tidemark.cli.common.Polling;
import dev.tidemark.cli.common.TextTable;
import dev.tidemark.link.SyncStatus;
import dev.tidemark.metadata.LinkConfig;
import dev.tidemark.metadata.SchemasTopic;
import dev.tidemark.server.diagnosis.Phrases;
import dev.tidemark.server.link.Calls;
import dev.tidemark.server.link.GroupOffsets;
import dev.tidemark.server.link.TopicFacts;
import dev.tidemark.server.link.TopicSync;
import dev.tidemark.server.registry.TopicAudit;
import java.io.IOException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collection;
import java.util.HashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.common.Node;
import org.apache.kafka.common.TopicPartition;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

/** {@code tidemark link check}. */
@Command(
    name = "check",
    description =
        "Reports what a link moves, what it leaves behind, and how long the copy should take. It changes nothing, and the link need not exist yet.")
final class LinkCheckCommand extends AdminCommand {
  /** For a link without a rate; about half of a gigabit network. */
  private static final long ASSUMED_BYTES_PER_SECOND = 50_000_000;

  @Parameters(paramLabel = "LINK", description = "The link's name.")
  String name = "";

  @Option(
      names = "--timeout",
      paramLabel = "DURATION",
      defaultValue = "1m",
      converter = DurationConverter.class,
      description =
          "How long to wait for open transactions and lagging mirrors. Default: ${DEFAULT-VALUE}.")
  Duration timeout = Duration.ZERO;

  @Mixin LinkOptions options = new LinkOptions();
  @Mixin SourceOptions source = new SourceOptions();
  @Mixin OutputOptions output = new OutputOptions();

  private final List<String> notes = new ArrayList<>();
  private final Set<String> problems = new LinkedHashSet<>();

  /**
   * The component names are JSON fields, and a number is null if it is unknown.
   *
   * @param bytes of one replica of each partition, with its history in tiered storage
   * @param bytesPerSecond the rate of all brokers that {@code copySeconds} assumes
   * @param problems what prevents a planned promotion
   */
  record Report(
      List<String> topics,
      int partitions,
      Set<String> groups,
      @Nullable Long bytes,
      long bytesPerSecond,
      @Nullable Long copySeconds,
      List<LeftBehind.Item> leftBehind,
      List<String> notes,
      Set<String> problems) {}

  @Override
  protected void validateArguments() throws CommandException {
    LinkOptions.requireValidName(name);
  }

  @Override
  protected void run(Admin admin) throws CommandException, IOException, InterruptedException {
    Site local = new Site(TopicSync.LOCAL, admin, bootstrap.calls());
    source.connect(other -> {
      Report report = check(link(local, other), local, other);
      output.print(report, () -> print(report));
    });
    if (!problems.isEmpty()) {
      throw CommandException.failed(
          "a planned promotion would fail: " + TextTable.escape(problems.iterator().next()));
    }
  }

  /** The link as it would be with the given options. */
  private LinkConfig link(Site local, Site other)
      throws CommandException, IOException, InterruptedException {
    Map<String, String> configs = local.defaults();
    if (!LinkConfig.all(configs).containsKey(name)) {
      if (options.topics == null) {
        throw CommandException.usage(
            "there is no link %s yet; give the --topics and --groups that it will have"
                .formatted(name));
      }
      configs.put(LinkConfig.key(name, LinkConfig.CLUSTER_ID), LinkOptions.sourceId(local, other));
    }
    configs.putAll(options.configs(name));
    return LinkOptions.parse(name, configs);
  }

  private Report check(LinkConfig link, Site local, Site other)
      throws IOException, InterruptedException {
    TopicSync plan = TopicSync.plan(link, other.admin(), local.admin());
    List<String> names = Site.namesOf(plan.originals());
    Set<String> topics = Set.copyOf(names);
    List<TopicPartition> partitions = TopicFacts.partitionsOf(plan.originals());
    problems.addAll(plan.problems());
    checkFormatsAndFence(other, plan.originals());
    checkLogs(link, local, other, partitions);
    if (topics.contains(SchemasTopic.NAME)) {
      checkSchemas(other);
    }
    var offsets = other.offsets().read(other.offsets().groups(link.groups()), topics, false);
    Long bytes = size(local, other, plan.originals());
    long brokers = local.calls().brokers().stream().filter(one -> !one.isFenced()).count();
    boolean hasRate = link.bytesPerSecond() > 0 && link.bytesPerSecond() < Long.MAX_VALUE;
    double rate =
        (double) (hasRate ? link.bytesPerSecond() : ASSUMED_BYTES_PER_SECOND)
            * Math.max(1, Math.min(brokers, partitions.size()));
    return new Report(
        names,
        partitions.size(),
        GroupOffsets.groupsOf(offsets),
        bytes,
        (long) rate,
        bytes == null ? null : Long.valueOf((long) Math.ceil(bytes / rate)),
        LeftBehind.find(link, local, other, plan, topics),
        notes,
        problems);
  }

  private void checkSchemas(Site other) {
    try {
      new TopicAudit(other.calls())
          .ofAll()
          .forEach(one -> notes.add("For the built-in schema registry: " + one));
    } catch (IOException e) {
      notes.add("The schemas were not checked: " + FailureText.clause(e) + ".");
    }
  }

  private void checkFormatsAndFence(Site other, List<TopicFacts> originals)
      throws InterruptedException {
    List<TopicFacts> old = originals.stream().filter(TopicFacts::hasOldMessageFormat).toList();
    if (!old.isEmpty()) {
      notes.add(
          "%s has a message format from before Kafka 0.11. Its records are converted, and clients of that age cannot read them here."
              .formatted(Phrases.firstAndCount(Site.namesOf(old))));
    }
    try {
      new SourceFence(other).requirePossible(originals);
    } catch (CommandException | IOException e) {
      notes.add("Before the promotion: " + FailureText.clause(e) + ".");
    }
  }

  private void checkLogs(LinkConfig link, Site local, Site other, List<TopicPartition> partitions)
      throws IOException, InterruptedException {
    OpenTransactions transactions = new OpenTransactions(other, partitions);
    List<TopicFacts> mirrors =
        local.topicsOf(name).stream().filter(topic -> topic.link().isMirror()).toList();
    try {
      new Polling(timeout).until(transactions);
      if (!mirrors.isEmpty()) {
        PromotionChecks.requireNoFetchIfPaused(
            link, local, other, PromotionChecks.originals(local, other, mirrors));
        new Polling(timeout).until(new ReadinessWait(local, other, mirrors, timeout));
      }
    } catch (CommandException e) {
      problems.addAll(
          transactions.open().isEmpty() ? List.of(FailureText.clause(e)) : transactions.open());
    }
    SyncStatus sync = mirrors.isEmpty() ? null : local.reports(List.of()).sync(name);
    if (sync != null) {
      sync.problems().stream().filter(one -> !problems.contains(one)).forEach(notes::add);
    }
  }

  private @Nullable Long size(Site local, Site other, List<TopicFacts> originals)
      throws InterruptedException {
    Map<TopicPartition, Long> sizes = new HashMap<>();
    try {
      List<Integer> brokers =
          other.calls().brokers().stream().filter(one -> !one.isFenced()).map(Node::id).toList();
      for (var dirs :
          Calls.await(
                  "read the log sizes of " + other.side(),
                  other.admin().describeLogDirs(brokers).allDescriptions())
              .values()) {
        for (var dir : dirs.values()) {
          dir.replicaInfos().forEach((key, replica) -> sizes.merge(key, replica.size(), Math::max));
        }
      }
      addHistory(sizes, local, other, originals.stream().filter(TopicFacts::isTiered).toList());
    } catch (IOException e) {
      notes.add(FailureText.of(e));
      return null;
    }
    return TopicFacts.partitionsOf(originals).stream()
        .mapToLong(key -> sizes.getOrDefault(key, 0L))
        .sum();
  }

  private void addHistory(
      Map<TopicPartition, Long> sizes, Site local, Site other, List<TopicFacts> tiered)
      throws IOException, InterruptedException {
    if (tiered.isEmpty()) {
      return;
    }
    SourceHistory.addTo(sizes, other, tiered);
    Map<String, TopicFacts> tieredMirrors = local.topics(Site.namesOf(tiered));
    tieredMirrors.values().removeIf(mirror -> !mirror.isTiered());
    List<TopicFacts> untiered =
        tiered.stream().filter(one -> !tieredMirrors.containsKey(one.name())).toList();
    if (!untiered.isEmpty()) {
      notes.add(SourceHistory.note(local, untiered, sizes));
    }
  }

  private static void print(Report report) {
    List<String> lines = new ArrayList<>();
    lines.add(
        "Topics that move: %s. Partitions: %d."
            .formatted(summary(report.topics), report.partitions));
    lines.add("Groups that move: %s.".formatted(summary(report.groups)));
    if (report.bytes != null) {
      lines.add(
          "Copying all %s takes about %d s, if the link reaches %s/s."
              .formatted(
                  Phrases.megabytes(report.bytes.doubleValue()),
                  report.copySeconds,
                  Phrases.megabytes((double) report.bytesPerSecond)));
    }
    report.leftBehind.forEach(item -> lines.add(item.sentence()));
    lines.addAll(report.notes);
    report.problems.forEach(problem -> lines.add("Problem: " + problem));
    lines.forEach(line -> System.out.println(TextTable.escape(line)));
  }

  private static String summary(Collection<String> names) {
    return names.isEmpty() ? "none" : Phrases.firstAndCount(List.copyOf(names));
  }
}
