package dev.tidemark.process;

import static org.assertj.core.api.Assertions.assertThat;

import dev.tidemark.testing.Await;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.nio.file.attribute.PosixFilePermissions;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.Properties;
import java.util.Set;
import java.util.concurrent.TimeUnit;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** {@code backup --every} as a process, against a node with TLS and SCRAM. */
@Tag("slow")
@Tag("storage")
class ScheduledBackupIT {
  private static final String SAVED = "Saved and verified generation ";
  private static final String IDLE = "The next backup starts in";

  private NodeCluster cluster;
  private Path dir;
  private Process backup;

  @BeforeEach
  void start() throws Exception {
    cluster = NodeCluster.startSecured(1, TestSecurity.create(), "");
    dir = Installation.get().newDirectory("schedule");
    logInAs(TestSecurity.ADMIN);
    cluster.produce("t", "x".repeat(500_000));
  }

  @AfterEach
  void stop() {
    if (backup != null) {
      backup.destroyForcibly();
    }
    cluster.close();
  }

  private void logInAs(String user) throws IOException {
    Properties configs = new Properties();
    configs.putAll(cluster.connection(user));
    try (var out = Files.newOutputStream(dir.resolve("next"))) {
      configs.store(out, null);
    }
    Files.move(dir.resolve("next"), dir.resolve("client"), StandardCopyOption.ATOMIC_MOVE);
  }

  private void launch(String options) throws IOException {
    ProcessBuilder command =
        Installation.get()
            .command(
                Map.of(),
                "backup",
                "--to=" + dir.resolve("backups"),
                "--command-config=" + dir.resolve("client"));
    command.command().addAll(List.of(options.split(" ")));
    backup = command.redirectErrorStream(true).redirectOutput(dir.resolve("log").toFile()).start();
  }

  private String log() throws IOException {
    return Files.readString(dir.resolve("log"));
  }

  private void awaitOutput(int from, String text) throws Exception {
    Await.until(text, () -> log().indexOf(text, from) >= 0 || !backup.isAlive());
    assertThat(log().substring(from)).contains(text);
  }

  private void awaitNext(String text) throws Exception {
    awaitOutput(log().length(), text);
  }

  private int terminate() throws Exception {
    backup.destroy();
    assertThat(backup.waitFor(1, TimeUnit.MINUTES)).isTrue();
    return backup.exitValue();
  }

  /** The selectors, backup files and threads that belong to a run. */
  private List<String> resourcesOfARun() throws IOException {
    Path process = Path.of("/proc/" + backup.pid());
    List<String> names = new ArrayList<>();
    try (Stream<Path> files = Files.list(process.resolve("fd"));
        Stream<Path> threads = Files.list(process.resolve("task"))) {
      for (Path file : files.toList()) {
        names.add(Files.readSymbolicLink(file).toString());
      }
      for (Path thread : threads.toList()) {
        names.add(Files.readString(thread.resolve("comm")).strip());
      }
    } catch (NoSuchFileException e) {
      return List.of("one that has just ended");
    }
    names.removeIf(name -> !name.matches(".*(eventpoll|/backups/).*|(kafka|pool|tidemark)-.*"));
    return Collections.unmodifiableList(names);
  }

  @Test
  void itOutlastsADenialAnOutageAndAnUnusableTarget() throws Exception {
    logInAs(TestSecurity.USER);
    launch("--every 1s --timeout 2s");
    awaitOutput(0, "is tried again");
    logInAs(TestSecurity.ADMIN);
    awaitOutput(0, SAVED + "1 ");

    cluster.node(1).kill();
    awaitNext("is tried again");
    cluster.startNodes(cluster.nodes());
    awaitNext(SAVED);

    Files.setPosixFilePermissions(dir.resolve("backups"), Set.of());
    awaitNext("is tried again");
    Files.setPosixFilePermissions(
        dir.resolve("backups"), PosixFilePermissions.fromString("rwx------"));
    awaitNext(SAVED);

    Await.until("no leftovers of these runs", () -> resourcesOfARun().isEmpty());
    assertThat(terminate()).as(log()).isZero();
    assertThat(cluster.run("backup", "--verify", dir.resolve("backups").toString()).out())
        .contains("Intact");
  }

  @Test
  void aSignalStopsARunAndARestartAddsNoGenerationBeforeItsTime() throws Exception {
    launch("--every 1h --rate 1kB/s");
    Await.until("the copy", () -> resourcesOfARun().stream().anyMatch(one -> one.contains("pool")));
    assertThat(terminate()).as(log()).isZero();
    assertThat(log()).contains("Stopped.").doesNotContain("tidemark:", "Exception", SAVED);

    launch("--every 1h");
    awaitOutput(0, IDLE);
    assertThat(log()).contains(SAVED + "1 ");
    assertThat(terminate()).as(log()).isZero();

    launch("--every 3h");
    awaitOutput(0, IDLE);
    assertThat(log()).contains("too early").doesNotContain(SAVED);
    var doctor = cluster.json("doctor", "--command-config=" + dir.resolve("client"));
    assertThat(doctor.at("/lastBackup/maxAgeMs").asLong()).isEqualTo(TimeUnit.HOURS.toMillis(6));
  }
}
