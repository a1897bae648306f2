package dev.tidemark.cli.node;

import static org.assertj.core.api.Assertions.assertThat;

import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class EphemeralDirectoryTest {
  @TempDir Path folder;

  @Test
  void filesThatStartupWritesAfterTheSignalAreDeletedToo() throws Exception {
    Process process =
        new ProcessBuilder(
                System.getProperty("java.home") + "/bin/java",
                "-Djava.io.tmpdir=" + folder,
                "-cp",
                System.getProperty("java.class.path"),
                EphemeralDirectoryTest.class.getName())
            .redirectErrorStream(true)
            .start();
    String said = new String(process.getInputStream().readAllBytes(), StandardCharsets.UTF_8);
    assertThat(process.waitFor()).as(said).isZero();
    assertThat(said).contains("written");
    assertThat(folder).isEmptyDirectory();
  }

  /**
   * Simulates a startup that writes only after the shutdown hook has done all that it can without
   * waiting for it.
   */
  public static void main(String[] args) throws Exception {
    EphemeralDirectory ephemeral = EphemeralDirectory.create();
    Path path = ephemeral.path();
    CompletableFuture<Void> written = new CompletableFuture<>();
    Runtime.getRuntime().addShutdownHook(new Thread(written::join));
    new Thread(() -> System.exit(0)).start();
    while (!ephemeral.isExiting() || isDeleting()) {
      Thread.onSpinWait();
    }
    Files.createDirectories(path.resolve("broker-1"));
    System.out.println("written");
    ephemeral.onStartupEnded();
    written.complete(null);
  }

  private static boolean isDeleting() {
    return Thread.getAllStackTraces().keySet().stream()
        .anyMatch(
            one -> one.getName().equals("delete") && one.getState() != Thread.State.TIMED_WAITING);
  }
}
