package dev.tidemark.cli.node;

import static org.assertj.core.api.Assertions.assertThat;

import dev.tidemark.cli.CommandUnderTest;
import dev.tidemark.logdir.NewClusterPermit;
import java.io.IOException;
import java.io.InputStream;
import java.nio.file.Files;
import java.nio.file.Path;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** What the commands of a node do with a log directory that is not named, or is empty. */
class EmptyDiskTest {
  private static final String CONTROLLER =
      """
      node.id=1
      listeners=PLAINTEXT://127.0.0.1:19092,CONTROLLER://127.0.0.1:19093
      controller.listener.names=CONTROLLER
      """;
  private static final String FORMAT = "format --if-allowed --cluster-id 4L6g3nShT-eMCtK--X86sw";

  @TempDir Path directory;

  private Path data() {
    return directory.resolve("data");
  }

  private CommandUnderTest run(String line, String configs) throws IOException {
    return runWithOnly(line, configs + "\nlog.dirs=" + data());
  }

  private CommandUnderTest runWithOnly(String line, String configs) throws IOException {
    Path file = Files.writeString(directory.resolve("server.properties"), configs);
    return CommandUnderTest.run(
        InputStream.nullInputStream(), (line + " --config " + file).split(" "));
  }

  @ParameterizedTest
  @CsvSource({"server --check, 78", "format, 1", "allow-new-cluster, 1"})
  void aConfigWithoutLogDirsIsRejected(String line, int exitCode) throws IOException {
    runWithOnly(line, "node.id=1").requireRejected(exitCode, "log.dirs is not set", "log.dirs=/");
  }

  @Test
  void kafkasOtherKeyNamesTheDirectoryToo() throws IOException {
    runWithOnly("server --check", "log.dir=" + data()).requireSuccess();
  }

  @Test
  void aFormatBeforeEveryStartUsesUpItsPermission() throws IOException {
    run(FORMAT, "").requireRejected(1, "missing disk", "'tidemark format'");
    run("allow-new-cluster", "").requireSuccess();
    run(FORMAT, "").requireSuccess();
    assertThat(data().resolve("meta.properties")).exists();
    assertThat(run("allow-new-cluster", "").requireSuccess().out()).contains("Nothing was changed");
    assertThat(data().resolve(NewClusterPermit.FILE)).doesNotExist();
    run(FORMAT, "").requireSuccess();

    Files.move(data(), directory.resolve("unmounted"));

    run(FORMAT, "").requireRejected(1, "missing disk");
    assertThat(data()).doesNotExist();
  }

  @Test
  void aFormatBeforeEveryStartLeavesTheMountPointOfASecondDiskAlone() throws IOException {
    run("format", "").requireSuccess();
    Path second = directory.resolve("second");

    runWithOnly("format --if-allowed", "log.dirs=" + data() + "," + second).requireSuccess();

    assertThat(second).doesNotExist();
  }

  @Test
  void onlyANodeThatCouldStartAClusterNeedsThePermission() throws IOException {
    run(FORMAT, CONTROLLER + "controller.quorum.voters=1@127.0.0.1:19093,2@127.0.0.1:19094")
        .requireRejected(1, "missing disk");

    run(
            FORMAT + " --no-initial-controllers",
            CONTROLLER + "controller.quorum.bootstrap.servers=127.0.0.1:19094")
        .requireSuccess();
  }

  @Test
  void theCheckSaysWhetherAnEmptyFounderMayForm() throws IOException {
    String configs = CONTROLLER + "tidemark.form=127.0.0.1:19093,127.0.0.1:19094";
    run("format", configs).requireSuccess();
    assertThat(run("server --check", configs).requireSuccess().out())
        .contains("mount it", "allow-new-cluster");

    run("allow-new-cluster", configs).requireSuccess();

    assertThat(run("server --check", configs).requireSuccess().out())
        .contains("allows a new cluster");
  }
}
