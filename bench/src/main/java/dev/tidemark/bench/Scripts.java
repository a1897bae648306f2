package dev.tidemark.bench;

import java.util.ArrayList;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.TreeMap;
import java.util.function.Function;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Model.OptionSpec;
import picocli.CommandLine.Option;
import picocli.CommandLine.ParameterException;
import picocli.CommandLine.Parameters;

/** Translates the arguments of the released {@code bench/*.sh} commands into those of a run. */
@Command(name = "script", hidden = true)
final class Scripts {
  /** Maps each id of {@code compare.sh -w} to the most similar workload. */
  private static final Map<String, String> IDS =
      ids(
          "throughput: warm ready a e",
          "batches: b c",
          "latency: d1 d2 d1u d2u g gu",
          "consume: f",
          "startup: i_combined3 k_combined3",
          "startup-single: i_single k_single",
          "partitions-2000: h h_single",
          "failover: j_kill j_killc",
          "freeze: j_stop j_stopc j_stop45",
          "rejoin: l",
          "recovery: l_single l_many",
          "syncs: sync",
          "acls: acls");

  private static final Set<String> HAS_SINGLE =
      Set.of("throughput", "batches", "latency", "consume");
  private static final String THREE_NODES =
      "startup throughput batches latency freeze failover partitions-2000";
  private static final String ONE_NODE =
      "startup-single throughput-single batches-single consume-single syncs recovery";
  private static final int SECONDS_PER_WARM_PASS = 20;

  /** The values of {@code compare.sh --quick --only}. */
  private static final Map<String, String> QUICK_PARTS =
      ids(
          "throughput latency: kafka-3 tidemark-3",
          "latency-single cold-reads churn: kafka-1 tidemark-1",
          "shards: shards");

  private final Function<List<String>, Integer> bench;
  private final String runFlags;

  Scripts(Function<List<String>, Integer> bench, String runFlags) {
    this.bench = bench;
    this.runFlags = runFlags;
  }

  static CommandLine commandLine() {
    return commandLine(new Scripts(Bench::execute, System.getenv().getOrDefault("RUN_FLAGS", "")));
  }

  static CommandLine commandLine(Scripts scripts) {
    CommandLine command = new CommandLine(scripts);
    for (CommandLine script : command.getSubcommands().values()) {
      script.getCommandSpec().addOption(OptionSpec.builder("-h", "--help").usageHelp(true).build());
      script.getCommandSpec().usageMessage().footer("'bench/run --help' shows all options.");
    }
    return command;
  }

  private static Map<String, String> ids(String... lines) {
    Map<String, String> workloads = new TreeMap<>();
    for (String line : lines) {
      String[] halves = line.split(": ", -1);
      words(halves[1]).forEach(id -> workloads.put(id, halves[0]));
    }
    return workloads;
  }

  private static List<String> words(String text) {
    return List.of(text.split(" ", -1));
  }

  /** The options of compare.sh. */
  static final class Compare {
    @Option(names = "-m", paramLabel = "single|combined3")
    @Nullable String mode;

    @Option(names = "-r", paramLabel = "PAIRS")
    @Nullable Integer pairs;

    @Option(names = "-w", split = ",", paramLabel = "ID")
    List<String> ids = new ArrayList<>();

    @Option(
        names = {"-o", "--out"},
        paramLabel = "FILE")
    @Nullable String out;

    @Option(names = "--quick")
    boolean quick;

    @Option(names = "--only", split = ",", paramLabel = "PART", description = "Parts of --quick.")
    List<String> parts = new ArrayList<>(QUICK_PARTS.keySet());

    @Option(names = "--scale", paramLabel = "X")
    @Nullable Double scale;

    @Option(names = "--report", description = "Only prints the report in -o.")
    boolean report;

    @Option(names = "--svg", paramLabel = "FILE", description = "Ignored: there is no plot.")
    @Nullable String svg;
  }

  @Command(name = "compare.sh", description = "Measures Tidemark beside Apache Kafka.")
  int compare(@Mixin Compare options) {
    if (options.report) {
      return bench.apply(Stream.of("report", options.out).filter(Objects::nonNull).toList());
    }
    if (options.svg != null) {
      System.err.println("bench: --svg is ignored; the report has tables only");
    }
    Map<String, String> modes = Map.of("single", ONE_NODE, "combined3", THREE_NODES);
    String ofMode =
        options.mode == null ? ONE_NODE + " " + THREE_NODES : lookUp(modes, options.mode, "-m");
    Set<String> names = new LinkedHashSet<>();
    if (options.quick) {
      options.parts.forEach(part -> names.add(lookUp(QUICK_PARTS, part, "--only")));
    }
    for (String id : options.ids) {
      String name = lookUp(IDS, id, "-w");
      // Workloads warm up by themselves, so "warm" and "ready" are ignored unless one is the only
      // id given.
      if (!Set.of("warm", "ready").contains(id) || options.ids.size() == 1) {
        names.add(ofMode.equals(ONE_NODE) && HAS_SINGLE.contains(name) ? name + "-single" : name);
      }
    }
    int pairs = Objects.requireNonNullElse(options.pairs, options.quick ? 1 : 3);
    return run(
        names.isEmpty() ? ofMode : String.join(" ", names),
        "--pairs",
        pairs,
        "--out",
        options.out,
        "--scale",
        options.scale);
  }

  @Command(name = "overhead.sh", description = "Runs throughput and acls beside an earlier build.")
  int overhead(
      @Parameters(paramLabel = "EARLIER.tar.gz") String earlier,
      @Option(names = "--turns", paramLabel = "N", defaultValue = "7") int turns,
      @Option(names = "--scale", paramLabel = "X") @Nullable Double scale) {
    int builds =
        run("throughput", "--against", earlier, "--pairs", turns, "--rounds", 1, "--scale", scale);
    return builds != 0 ? builds : run("acls", "--rounds", turns, "--scale", scale);
  }

  @Command(name = "partitions.sh", description = "Runs the workload partitions.")
  int partitions(@Option(names = "--partitions", paramLabel = "N") @Nullable Integer partitions) {
    return run("partitions", "--partitions", partitions);
  }

  @Command(name = "quorum.sh", description = "Runs the workload quorum-commit.")
  int quorum(@Parameters(paramLabel = "SECONDS", arity = "0..1") @Nullable Integer seconds) {
    return run("quorum-commit", "--seconds", seconds);
  }

  @Command(name = "reads.sh", description = "Runs the workload read-levels.")
  int reads(@Parameters(paramLabel = "SECONDS", arity = "0..1") @Nullable Integer seconds) {
    return run("read-levels", "--seconds", seconds);
  }

  @Command(name = "transactions.sh", description = "Runs the workload transactions.")
  int transactions(@Parameters(paramLabel = "SECONDS", arity = "0..1") @Nullable Integer seconds) {
    return run("transactions", "--seconds", seconds);
  }

  @Command(name = "rejoin.sh", description = "Runs replica-comparison, rejoin and partitions.")
  int rejoin(
      @Option(names = "--only", paramLabel = "cpu|size|partitions") @Nullable String only,
      @Option(names = "--turns", paramLabel = "N", defaultValue = "3") int turns,
      @Option(names = "--partitions", paramLabel = "N") @Nullable Integer partitions) {
    var parts = Map.of("cpu", "replica-comparison", "size", "rejoin", "partitions", "partitions");
    String names =
        only == null ? "replica-comparison rejoin partitions" : lookUp(parts, only, "--only");
    return run(names, "--rounds", turns, "--partitions", partitions);
  }

  @Command(name = "security.sh", description = "Runs the workloads tls and tls-consume.")
  int security(
      @Parameters(paramLabel = "SCALE", arity = "0..1", defaultValue = "1") double scale,
      @Parameters(paramLabel = "ROUNDS", arity = "0..1", defaultValue = "3") int pairs) {
    return run("tls tls-consume", "--scale", scale, "--pairs", pairs);
  }

  @Command(name = "testkit.sh", description = "Runs the workload testkit.")
  int testkit(
      @Option(names = "-n", description = "Ignored: only what is missing is built.")
          boolean unused) {
    return run("testkit");
  }

  private String lookUp(Map<String, String> choices, String key, String option) {
    String value = choices.get(key);
    if (value == null) {
      throw new ParameterException(
          commandLine(this),
          "Unknown value '%s' for %s; use one of %s".formatted(key, option, choices.keySet()));
    }
    return value;
  }

  /** Runs workloads. {@code options} alternates names and values; a null value omits its option. */
  private int run(String workloads, @Nullable Object... options) {
    List<String> args = new ArrayList<>(words(workloads));
    for (int i = 0; i < options.length; i += 2) {
      if (options[i + 1] != null) {
        args.add(options[i] + "=" + options[i + 1]);
      }
    }
    Matcher passes = Pattern.compile("--warm-passes[ =](\\d{1,4})").matcher(runFlags);
    if (passes.find()) {
      args.add("--warm-up=" + SECONDS_PER_WARM_PASS * Integer.parseInt(passes.group(1)));
    }
    return bench.apply(args);
  }
}
