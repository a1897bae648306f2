package dev.tidemark.bench;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.PrintWriter;
import java.io.StringWriter;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;
import picocli.CommandLine;

class ScriptsTest {
  /** Returns the workloads that a wrapper runs, after checking that its arguments are valid. */
  private static String workloadsOf(String line) {
    List<String> names = new ArrayList<>();
    for (List<String> args : translate(line, "")) {
      Bench bench = new Bench();
      bench.commandLine().parseArgs(args.toArray(String[]::new));
      bench.options.validate();
      bench.options.workloads().forEach(workload -> names.add(workload.name()));
    }
    return String.join(" ", names);
  }

  private static List<List<String>> translate(String line, String runFlags) {
    List<List<String>> runs = new ArrayList<>();
    Scripts scripts = new Scripts(args -> runs.add(args) ? 0 : 1, runFlags);
    assertThat(Scripts.commandLine(scripts).execute(line.split(" ", -1))).isZero();
    return runs;
  }

  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      textBlock =
          """
          compare.sh -m single | startup-single throughput-single batches-single consume-single syncs recovery
          compare.sh -m combined3 | startup throughput batches latency freeze failover partitions-2000
          compare.sh -m single -r 3 -w warm,a,f,h_single,l_single,l_many,sync | throughput-single consume-single syncs recovery partitions-2000
          compare.sh -m combined3 -r 3 -w warm,e,d1u,d2u,a,b,c,j_kill,j_killc | throughput batches latency failover
          compare.sh -m combined3 -w i_combined3,k_combined3,h,j_stop -o lines | startup freeze partitions-2000
          compare.sh -m single -w warm,i_single,k_single | startup-single
          compare.sh --quick | throughput latency latency-single cold-reads churn shards
          compare.sh --quick --only kafka-3,shards --scale 0.05 | throughput latency shards
          overhead.sh earlier.tar.gz --turns 3 | throughput acls
          partitions.sh --partitions 300 | partitions
          quorum.sh | quorum-commit
          reads.sh 2 | read-levels
          rejoin.sh | partitions replica-comparison rejoin
          rejoin.sh --only size --turns 2 | rejoin
          security.sh | tls tls-consume
          testkit.sh -n | testkit
          transactions.sh 5 | transactions
          """)
  void aReleasedCommandRunsTheNearestWorkloads(String line, String workloads) {
    assertThat(workloadsOf(line)).isEqualTo(workloads);
    String script = line.split(" ", -1)[0];
    assertThat(Path.of(script)).isExecutable().content().contains("script " + script + " \"$@\"");
  }

  @Test
  void argumentsAndRunFlagsReachTheRun() {
    assertThat(translate("security.sh 0.7 1", "--warm-passes 2"))
        .containsExactly(List.of("tls", "tls-consume", "--scale=0.7", "--pairs=1", "--warm-up=40"));
    assertThat(translate("compare.sh --quick --report -o saved", ""))
        .containsExactly(List.of("report", "saved"));
  }

  @ParameterizedTest
  @ValueSource(
      strings = {
        "nonsense",
        "--pairs 0",
        "latency --plot rates.svg",
        "script compare.sh -w z",
        "script compare.sh -m five"
      })
  void aWrongArgumentIsAUsageError(String line) {
    CommandLine command = new Bench().commandLine().setErr(new PrintWriter(new StringWriter()));
    assertThat(command.execute(line.split(" ", -1))).isEqualTo(2);
  }
}
