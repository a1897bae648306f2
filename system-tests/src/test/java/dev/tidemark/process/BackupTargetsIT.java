package dev.tidemark.process;

import static org.assertj.core.api.Assertions.assertThat;

import dev.tidemark.cli.CommandUnderTest;
import dev.tidemark.env.ObjectStore;
import dev.tidemark.server.s3.SeaweedFs;
import dev.tidemark.testing.Await;
import dev.tidemark.testing.Ran;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** The packed command against a bucket under signals, and beside release 0.3.0 in a directory. */
@Tag("slow")
@Tag("backups")
class BackupTargetsIT {
  private static final String SDK = "software.amazon.awssdk";

  private final Installation current = Installation.get();
  private final Map<String, String> environment = new HashMap<>();
  private final List<Process> started = new ArrayList<>();
  @TempDir Path dir;
  private NodeUnderTest node;

  private void startNode(Installation formatter, String jvmOptions) throws Exception {
    node = NodeUnderTest.standalone(formatter, new DirectNetwork(1), "");
    node.install(current);
    node.addJvmOptions(jvmOptions);
    node.start();
    node.awaitReady();
    environment.put("TIDEMARK_BOOTSTRAP_SERVER", node.bootstrap());
    command("", "topic create orders --partitions 1");
    command("first\n", "produce orders");
  }

  @AfterEach
  void stop() throws Exception {
    started.forEach(Process::destroyForcibly);
    if (node != null) {
      node.kill();
    }
  }

  private void command(String input, String line) {
    CommandUnderTest.against(node.bootstrap(), input, line).requireSuccess();
  }

  private Ran run(Installation release, String... words) throws Exception {
    return Ran.of(release.command(environment, words), "");
  }

  @Test
  void aKilledRunLocksNobodyOutAndAFrozenOneHarmsNothingWhenItWakes() throws Exception {
    startNode(current, "");
    try (SeaweedFs s3 = SeaweedFs.start(dir);
        ObjectStore objects = s3.open("main")) {
      environment.putAll(s3.environment());
      String url = s3.url("main");
      run(current, "backup", "--to", url, "--keep", "1").requireSuccess();
      command(("x".repeat(100_000) + "\n").repeat(30), "produce orders");

      startSlowBackup(url, dir.resolve("killed")).destroyForcibly().waitFor();
      assertThat(run(current, "backup", "--verify", url).requireSuccess().out())
          .contains("generation 1 ");
      Path log = dir.resolve("frozen");
      Process frozen = startSlowBackup(url, log);
      signal(frozen, "STOP");
      assertThat(run(current, "backup", "--to", url).requireSuccess().out())
          .contains("Deleted generation 1 ");
      run(current, "backup", "--to", url).requireSuccess();
      signal(frozen, "CONT");

      assertThat(frozen.waitFor(2, TimeUnit.MINUTES)).isTrue();
      assertThat(frozen.exitValue()).isOne();
      assertThat(log).content().contains("while this one was stalled");
      run(current, "restore", "--from", url, "--topic=orders", "--as=copy").requireSuccess();
      assertThat(ThirdReleaseState.read(node.bootstrap(), "copy", 31)).startsWith("first");
      List<String> keys = new ArrayList<>();
      objects.list("", entry -> keys.add(entry.key()));
      assertThat(keys).noneMatch(key -> key.startsWith("locks/"));
      assertThat(keys)
          .filteredOn(key -> key.startsWith("gen"))
          .containsOnly("generations/3.json.gz");
    }
  }

  /** Returns once it is copying. */
  private Process startSlowBackup(String url, Path log) throws Exception {
    Process process =
        current
            .command(environment, "backup", "--to", url, "--rate", "200kB")
            .redirectErrorStream(true)
            .redirectOutput(log.toFile())
            .start();
    started.add(process);
    Await.until("the copy", () -> Files.readString(log).contains("Copying") || !process.isAlive());
    assertThat(process.isAlive()).as(Files.readString(log)).isTrue();
    return process;
  }

  private static void signal(Process process, String name) throws Exception {
    Ran.of(new ProcessBuilder("kill", "-" + name, "" + process.pid()), "").requireSuccess();
  }

  @Test
  void neitherABrokerNorABackupToADirectoryLoadsTheSdk() throws Exception {
    Path target = current.newDirectory("backup").resolve("main");
    String logging = "-Xlog:class+load:stdout";
    startNode(current, logging);
    environment.put("TIDEMARK_JVM_OPTS", logging);

    Ran backup = run(current, "backup", "--to", target.toString()).requireSuccess();

    assertThat(backup.out().lines())
        .anyMatch(line -> line.contains("BackupDirectory"))
        .noneMatch(line -> line.contains(SDK));
    assertThat(node.log().lines())
        .anyMatch(line -> line.contains("BrokerProcess source"))
        .noneMatch(line -> line.contains(SDK));
  }

  @Test
  void theLastReleaseSharesADirectoryUntilThatHasADailyHistory() throws Exception {
    Installation last = PreviousRelease.FOURTH.install();
    startNode(last, ""); // at its level no generation has a cut, which would need format 3
    String target = current.newDirectory("backup").resolve("main").toString();
    for (int night = 0; night < 7; night++) {
      run(last, "backup", "--to", target, "--keep", "30").requireSuccess();
    }

    Ran byHand = run(current, "backup", "--to", target).requireSuccess();
    assertThat(byHand.err()).contains("Pass --keep N once");
    run(last, "backup", "--to", target, "--keep", "30").requireSuccess();
    run(current, "backup", "--to", target, "--keep-daily", "7").requireSuccess();
    Ran refused = run(last, "backup", "--to", target, "--keep", "1");

    assertThat(refused.err()).contains("has backup format 3");
    assertThat(refused.exitCode()).isOne();
    assertThat(run(current, "backup", "--verify", target).requireSuccess().out())
        .contains("generation 1 ", "generation 10 ");
  }
}
