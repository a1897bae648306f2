package dev.tidemark.cli;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.tidemark.log.manifest.Arrival;
import dev.tidemark.log.manifest.LogEdit;
import dev.tidemark.log.manifest.ManifestFile;
import dev.tidemark.logdir.RestoredMarker;
import dev.tidemark.server.fs.FileDirectory;
import dev.tidemark.server.node.BrokerProcess;
import java.io.IOException;
import java.io.InputStream;
import java.nio.ByteBuffer;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.PosixFilePermissions;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.stream.Stream;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.condition.DisabledOnOs;
import org.junit.jupiter.api.condition.OS;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Backups of a standalone node with two log directories. */
class BackupTest {
  private static final String SEGMENT = "/t-0/00000000000000000000.log";

  @TempDir static Path original;
  @TempDir Path work;

  @BeforeAll
  static void writeRecords() throws Exception {
    BrokerProcess broker = start(original);
    try {
      String address = "127.0.0.1:" + broker.port();
      CommandUnderTest.against(address, "", "topic create t -p 2").requireSuccess();
      CommandUnderTest.against(address, "a\nb\n", "produce t -p 0").requireSuccess();
      CommandUnderTest.against(address, "c\n", "produce t -p 1").requireSuccess();
    } finally {
      broker.stop();
    }
  }

  @BeforeEach
  void backUp() throws Exception {
    CommandUnderTest result =
        run("backup", "--config", config(original), "--to", backup()).requireSuccess();
    assertThat(result.err()).contains("Copying: ", "Verifying").doesNotContain("Warning");
  }

  private static String logDirs(Path node) {
    return node.resolve("one") + "," + node.resolve("two");
  }

  private static BrokerProcess start(Path node) throws Exception {
    return BrokerProcess.start(
        Map.of("node.id", "1", "listeners", "PLAINTEXT://127.0.0.1:0", "log.dirs", logDirs(node)),
        true);
  }

  private static Path config(Path node) throws IOException {
    return Files.writeString(
        node.resolve("server.properties"), "node.id=1\nlog.dirs=" + logDirs(node));
  }

  private static CommandUnderTest run(Object... args) {
    return CommandUnderTest.run(
        InputStream.nullInputStream(), Stream.of(args).map(String::valueOf).toArray(String[]::new));
  }

  private Path backup() {
    return work.resolve("backup");
  }

  private CommandUnderTest restore() throws IOException {
    return run("restore", "--config", config(work), "--from", backup());
  }

  private static Path segment(Path parent, String... logDirs) {
    return Stream.of(logDirs)
        .map(dir -> parent.resolve(dir + SEGMENT))
        .filter(Files::exists)
        .findAny()
        .orElseThrow();
  }

  private void requireRecords() throws Exception {
    BrokerProcess broker = start(work);
    try {
      assertThat(
              CommandUnderTest.against(
                      "127.0.0.1:" + broker.port(), "", "consume t --from-beginning -e")
                  .out()
                  .lines())
          .containsExactlyInAnyOrder("a", "b", "c");
    } finally {
      broker.stop();
    }
  }

  @Test
  void aRestoreForgetsWhenTheRecordsFirstArrived() throws Exception {
    Path first = work.resolve("first");
    Files.createDirectories(first);
    run("restore", "--config", config(first), "--from", backup()).requireSuccess();
    var partition = new FileDirectory(segment(first, "one", "two").getParent());
    var longAgo = new LogEdit.SetArrivals(List.of(new Arrival(0, 2, 0, 1)));
    ManifestFile.write(partition, longAgo.applyTo(ManifestFile.read(partition)));
    Path second = work.resolve("second");
    run("backup", "--config", config(first), "--to", second).requireSuccess();

    run("restore", "--config", config(work), "--from", second).requireSuccess();

    var restored = new FileDirectory(segment(work, "one", "two").getParent());
    assertThat(ManifestFile.read(restored).arrivals()).isEmpty();
    requireRecords();
  }

  @Test
  void aNodeIsRestoredAtOtherPaths() throws Exception {
    assertThat(run("backup", "--verify", backup()).requireSuccess().out())
        .contains("intact backup of node 1");

    long restoredMs = System.currentTimeMillis();
    restore().requireSuccess();

    assertThat(Files.getLastModifiedTime(segment(work, "one", "two")).toMillis())
        .as("the arrival of its records")
        .isGreaterThanOrEqualTo(restoredMs);
    requireRecords();
  }

  @Test
  void aRestoreMarksEachLogDirectoryAndABackupLeavesTheMarkerOut() throws Exception {
    restore().requireSuccess();
    Path second = work.resolve("second");
    run("backup", "--config", config(work), "--to", second).requireSuccess();

    assertThat(work.resolve("one").resolve(RestoredMarker.NAME)).exists();
    assertThat(work.resolve("two").resolve(RestoredMarker.NAME)).exists();
    try (Stream<Path> files = Files.walk(second)) {
      assertThat(files).noneMatch(file -> file.endsWith(RestoredMarker.NAME));
    }
  }

  @Test
  void aRunningNodeIsRejectedAndAKilledOneGetsAWarning() throws Exception {
    restore().requireSuccess();
    Object[] again = {"backup", "--config", config(work), "--to", work.resolve("again")};
    BrokerProcess broker = start(work);
    try {
      run(again).requireRejected(1, "is in use", "stop node 1");
      restore().requireRejected(1, "is in use");
    } finally {
      broker.kill();
    }

    assertThat(run(again).requireSuccess().err()).contains("not shut down cleanly");
  }

  @ParameterizedTest
  @ValueSource(strings = {"changed", "shortened", "missing"})
  void aDamagedBackupIsRejectedBeforeAnythingIsCopied(String damage) throws Exception {
    Path file = segment(backup(), "log-dir-0", "log-dir-1");
    byte[] bytes = Files.readAllBytes(file);
    switch (damage) {
      case "changed" -> Files.write(file, ByteBuffer.wrap(bytes).put(7, (byte) 1).array());
      case "shortened" -> Files.write(file, Arrays.copyOf(bytes, bytes.length - 1));
      default -> Files.delete(file);
    }

    for (CommandUnderTest result : List.of(run("backup", "--verify", backup()), restore())) {
      assertThat(result.exitCode()).isEqualTo(1);
      assertThat(result.err()).contains(file.toString());
    }
    assertThat(work.resolve("one").toFile().list()).containsExactly(".lock");
  }

  @Test
  void aDamagedOrMissingManifestIsRejected() throws Exception {
    Path manifest = backup().resolve("backup.json");
    Files.writeString(manifest, Files.readString(manifest).replace("t-0", "t-7"));
    restore().requireRejected(1, "does not match its checksum");
    Files.delete(manifest);
    restore().requireRejected(1, "incomplete");
  }

  @Test
  void nothingIsOverwritten() throws Exception {
    run("backup", "--config", config(original), "--to", backup()).requireRejected(1, "not empty");
    run("backup", "--config", config(original), "--to", original.resolve("two/a/b"))
        .requireRejected(1, "inside the log directory");
    run("restore", "--config", config(original), "--from", backup())
        .requireRejected(1, "not empty");
    assertThat(original.resolve("two/a")).doesNotExist();
  }

  @Test
  void theConfigMustMatchTheBackup() throws Exception {
    run("restore", "--config", config(work), "--from", backup(), "--override", "node.id=2")
        .requireRejected(1, "backup of node 1");
    run(
            "restore",
            "--config",
            config(work),
            "--from",
            backup(),
            "--override",
            "log.dirs=" + work.resolve("one"))
        .requireRejected(1, "log.dirs names 1");
  }

  @Test
  void anInterruptedRestoreCannotStartAndCanBeRunAgain() throws Exception {
    restore().requireSuccess();
    for (String dir : List.of("one", "two")) {
      Files.move(
          work.resolve(dir + "/meta.properties"), work.resolve(dir + "/meta.properties.restoring"));
    }
    Files.write(segment(work, "one", "two"), new byte[3]);

    assertThatThrownBy(() -> start(work)).hasMessageContaining("'tidemark restore' again");
    restore().requireSuccess();

    requireRecords();
  }

  @Test
  void aCopiedIdentityDoesNotMakeAnInterruptedRestoreStart() throws Exception {
    restore().requireSuccess();
    for (String dir : List.of("one", "two")) {
      Files.createFile(work.resolve(dir + "/meta.properties.restoring"));
    }
    Files.write(segment(work, "one", "two"), new byte[0]);

    assertThatThrownBy(() -> start(work).kill()).hasMessageContaining("'tidemark restore' again");
    restore().requireSuccess();

    requireRecords();
  }

  @Test
  void aRestoreThatCompletedOnlyOneDirectoryCanBeRunAgainUnlessThatHasChanged() throws Exception {
    restore().requireSuccess();
    Files.move(work.resolve("one/meta.properties"), work.resolve("one/meta.properties.restoring"));
    Path identity = work.resolve("two/meta.properties");
    String text = Files.readString(identity);
    Files.writeString(identity, text + "#");
    assertThat(restore().err()).contains("not empty");
    Files.writeString(identity, text);

    restore().requireSuccess();

    requireRecords();
  }

  @Test
  void aBackupWithoutTheMetadataLogIsRejected() throws Exception {
    run(
            "backup",
            "--config",
            config(original),
            "--to",
            work.resolve("part"),
            "--override",
            "log.dirs=" + original.resolve("two"))
        .requireRejected(1, "no metadata log");
  }

  @Test
  @DisabledOnOs(value = OS.WINDOWS, disabledReason = "Windows has no POSIX permissions")
  void aBackupIsAsPrivateAsItsLogDirectory() throws Exception {
    var ownerOnly = PosixFilePermissions.fromString("rwx------");
    Files.setPosixFilePermissions(original.resolve("one"), ownerOnly);

    run("backup", "--config", config(original), "--to", work.resolve("private")).requireSuccess();

    assertThat(Files.getPosixFilePermissions(work.resolve("private/log-dir-0")))
        .isEqualTo(ownerOnly);
  }
}
