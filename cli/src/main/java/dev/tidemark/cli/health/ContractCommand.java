package dev.tidemark.cli.health;

import dev.tidemark.cli.cluster.Topics;
import dev.tidemark.cli.common.BootstrapOptions;
import dev.tidemark.cli.common.CommandException;
import dev.tidemark.cli.common.DurationConverter;
import dev.tidemark.cli.common.ExitCodes;
import dev.tidemark.cli.common.OutputOptions;
import dev.tidemark.cli.common.TextTable;
import dev.tidemark.cli.common.WaitNotice;
import dev.tidemark.monitor.RemoteUsage;
import dev.tidemark.server.contract.Contract;
import dev.tidemark.server.contract.Finding;
import dev.tidemark.server.contract.Tolerance;
import dev.tidemark.server.diagnosis.Phrases;
import dev.tidemark.server.survey.ClusterCalls;
import dev.tidemark.server.survey.HiddenTopics;
import dev.tidemark.server.survey.Survey;
import java.io.IOException;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.Callable;
import java.util.function.Predicate;
import java.util.stream.Collectors;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.errors.AuthorizationException;
import org.apache.kafka.common.internals.Topic;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

/** {@code tidemark contract}. */
@Command(
    name = "contract",
    description = "Shows what topics promise: durability, ordering, freshness and a single writer.")
public final class ContractCommand implements Callable<Integer> {
  /** {@code tiered} has the tiered ones of the topics, by name. */
  record Report(
      List<Contract> topics,
      List<String> unmet,
      List<String> unknown,
      @Nullable Tolerance tolerance,
      Map<String, RemoteUsage> tiered) {}

  private static final String FORMS =
      "durability=N (broker losses), power-loss, ordering, freshness=DURATION or single-writer";

  @Mixin BootstrapOptions bootstrap = new BootstrapOptions();
  @Mixin OutputOptions output = new OutputOptions();

  @Parameters(
      paramLabel = "TOPIC",
      arity = "0..1",
      description = "Default: all topics except internal ones.")
  @Nullable String topic;

  @Option(
      names = "--require",
      paramLabel = "PROMISE",
      split = ",",
      description = "Exit with 1 unless each topic promises this: " + FORMS + ".")
  List<String> required = new ArrayList<>();

  @Option(
      names = "--acks",
      paramLabel = "all|1|0",
      description = "The producers' acks, for --require. Default: all.")
  String acks = "all";

  @Override
  public Integer call() throws CommandException, IOException {
    if (!List.of("all", "1", "0").contains(acks)) {
      throw CommandException.usage("--acks " + acks + " is not one of all, 1, 0");
    }
    Map<String, Predicate<Contract>> requirements = new LinkedHashMap<>();
    for (String text : required) {
      requirements.put(text, parse(text));
    }
    ClusterCalls calls = bootstrap.calls();
    Survey survey = WaitNotice.survey(calls);
    if (topic != null) {
      Topics.requireSurveyed(calls, survey, topic);
    }
    List<Contract> contracts =
        survey.contracts().stream().filter(one -> isSelected(one.topic())).toList();
    List<String> unmet = new ArrayList<>();
    requirements.forEach((text, isMet) ->
        contracts.stream()
            .filter(isMet.negate())
            .forEach(one -> unmet.add(one.topic() + " does not promise " + text)));
    List<String> unknown = unknown(survey);
    List<TopicPartition> unserved = unserved(survey);
    if (!unserved.isEmpty()) {
      unknown.add(
          "The leader of %s does not respond or has no lease, so the ISR may be stale."
              .formatted(Phrases.firstAndCount(unserved)));
    }
    if (topic == null && survey.hidesTopics()) {
      unknown.add(HiddenTopics.CAUSE + ".");
      requirements
          .keySet()
          .forEach(text -> unmet.add(HiddenTopics.CAUSE + ", which may not promise " + text));
    }
    Tolerance tolerance = survey.tolerance();
    Map<String, RemoteUsage> tiered = RemoteUsage.byTopic(survey.snapshots());
    tiered.keySet().retainAll(contracts.stream().map(Contract::topic).collect(Collectors.toSet()));
    output.print(
        new Report(contracts, unmet, unknown, tolerance, tiered),
        () -> {
          if (contracts.isEmpty() && !survey.hidesTopics()) {
            System.out.println("There are no topics.");
          }
          for (Contract contract : contracts) {
            if (!requirements.isEmpty()
                && requirements.values().stream().allMatch(isMet -> isMet.test(contract))) {
              System.out.println(
                  contract.topic() + " promises " + String.join(", ", required) + ".");
            } else {
              print(contract, unserved, tiered.get(contract.topic()));
            }
          }
          if (tolerance != null && requirements.isEmpty()) {
            System.out.println(tolerance.statement());
          }
          unknown.forEach(line -> System.out.println("Not known: " + line));
        });
    if (!unmet.isEmpty()) {
      throw CommandException.failed("with acks=" + acks + ", " + String.join("; ", unmet));
    }
    return ExitCodes.OK;
  }

  private Predicate<Contract> parse(String text) throws CommandException {
    String value = text.substring(text.indexOf('=') + 1);
    if (text.matches("durability=\\d{1,4}")) {
      return contract -> contract.withAcks(acks).brokerLosses() >= Integer.parseInt(value);
    }
    if (text.startsWith("freshness=")) {
      try {
        long boundMs = new DurationConverter().convert(value).toMillis();
        return contract -> contract.freshness().kept() && contract.maxStalenessMs() <= boundMs;
      } catch (CommandLine.TypeConversionException e) {
        throw CommandException.usage("--require freshness: " + e.getMessage());
      }
    }
    return switch (text) {
      case "power-loss" -> contract -> contract.withAcks(acks).survivesPowerLoss();
      case "ordering" -> contract -> contract.ordering().kept();
      case "single-writer" -> contract -> contract.singleWriter().kept();
      default -> throw CommandException.usage("--require " + text + " is not one of " + FORMS);
    };
  }

  private static List<String> unknown(Survey survey) {
    List<String> unknown = new ArrayList<>();
    if (!survey.tidemark()) {
      unknown.add(
          "Apache Kafka does not report how stale a replica is, or whether a deposed leader still serves.");
    }
    survey.brokers().stream()
        .filter(node -> !survey.reports().containsKey(node.id()))
        .forEach(node -> unknown.add("Broker " + node.id() + " did not report its configs."));
    if (survey.tidemark() && survey.snapshots().size() < survey.reports().size()) {
      unknown.add(
          "Tidemark 0.1.0 (commit 57ce7a5) does not report tidemark.leader.lease; the default is assumed.");
    }
    return unknown;
  }

  private boolean isSelected(String name) {
    return topic == null ? !Topic.isInternal(name) : name.equals(topic);
  }

  /** The selected partitions whose leader does not serve, although the metadata still names it. */
  private List<TopicPartition> unserved(Survey survey) {
    return survey.partitions().entrySet().stream()
        .filter(one -> isSelected(one.getKey().topic()))
        .filter(one -> isOutOfService(survey, one.getKey(), one.getValue().leader()))
        .map(Map.Entry::getKey)
        .toList();
  }

  /** A broker that denied its report may well be serving. */
  private static boolean isOutOfService(Survey survey, TopicPartition partition, int leader) {
    Throwable failure = survey.unresponsive().get(leader);
    boolean isDenied = failure != null && failure.getCause() instanceof AuthorizationException;
    return leader >= 0 && !survey.isServed(partition) && !isDenied;
  }

  private static String availability(Contract contract, List<TopicPartition> unserved) {
    int copies = contract.copiesNow();
    if (copies == 0) {
      return "acks=all is rejected now";
    }
    if (unserved.stream().anyMatch(one -> one.topic().equals(contract.topic()))) {
      return "writes may fail now, because a leader does not serve; see 'tidemark doctor'";
    }
    return "acks=all now waits for " + copies + (copies == 1 ? " replica" : " replicas");
  }

  private void print(
      Contract contract, List<TopicPartition> unserved, @Nullable RemoteUsage tiers) {
    System.out.println(contract.topic() + ": " + availability(contract, unserved));
    TextTable table = new TextTable("PROMISE", "STATE", "ENFORCED-BY");
    contract
        .durability()
        .forEach(
            one -> table.add("durability, acks=" + one.acks(), one.statement(), one.enforcedBy()));
    table.add("ordering", contract.ordering().statement(), contract.ordering().enforcedBy());
    table.add("freshness", contract.freshness().statement(), contract.freshness().enforcedBy());
    table.add(
        "single writer", contract.singleWriter().statement(), contract.singleWriter().enforcedBy());
    if (tiers != null) {
      table.add(
          "history",
          "as durable as the bucket, which has the only copy",
          "remote.storage.enable=true");
    }
    table.print();
    System.out.println();
    if (tiers != null) {
      System.out.printf(
          "The bucket has %s. The leaders' disks have %s, of which %s are not uploaded yet.%n",
          Phrases.megabytes((double) tiers.remoteBytes()),
          Phrases.megabytes((double) tiers.localBytes()),
          Phrases.megabytes((double) tiers.lagBytes()));
    }
    System.out.println(
        "Without a controller quorum, " + contract.withoutQuorum().statement() + ".");
    if (contract.withoutQuorum().exception() != null) {
      System.out.println("Exception to single writer: " + contract.withoutQuorum().exception());
    }
    System.out.println();
    TextTable links = new TextTable("ACKS", "WEAKEST-LINK");
    contract.durability().forEach(one -> links.add(one.acks(), one.weakestLink()));
    links.print();
    System.out.println();
    if (topic != null && !contract.warnings().isEmpty()) {
      TextTable fixes = new TextTable("SEVERITY", "CHECK", "PROBLEM AND FIX");
      for (Finding one : contract.warnings()) {
        fixes.add(one.severity(), one.check(), one.problem());
        fixes.add(" ", " ", one.remedy());
        fixes.add(" ", " ", "$ " + one.withOptions(bootstrap.asOption()).command());
      }
      fixes.print();
      System.out.println();
    }
  }
}
