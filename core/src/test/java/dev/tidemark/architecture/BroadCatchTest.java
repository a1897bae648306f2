package dev.tidemark.architecture;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;

/** Reads the sources, because in bytecode a try-with-resources also catches {@code Throwable}. */
class BroadCatchTest {
  private static final Pattern BROAD =
      Pattern.compile("catch\\s*\\([^)]*\\b(RuntimeException|Exception|Throwable|Error)\\b");

  /** One entry for each catch block. */
  private static final List<String> ADAPTERS =
      List.of(
          // Raft must not deliver further batches even after an Error, which Failures never
          // handles.
          "RaftNode.java",
          "RaftNode.java",
          "RaftOutbox.java",
          "RaftOutbox.java",
          // A change to a log throws two checked exceptions, and Failures passes on only one.
          "LogStatus.java",
          // A method handle declares Throwable.
          "ShardInternals.java",
          "ShardSharePartition.java",
          "ShardSharePartition.java");

  @Test
  void onlyFailuresCatchesBroadly() throws IOException {
    List<String> found = new ArrayList<>();
    try (Stream<Path> files = Files.walk(Path.of("src/main"))) {
      for (Path file : files.sorted().toList()) {
        String name = file.getFileName().toString();
        if (name.endsWith(".java") && !file.endsWith("shard/Failures.java")) {
          BROAD.matcher(Files.readString(file)).results().forEach(match -> found.add(name));
        }
      }
    }
    assertThat(found)
        .as("broad catch blocks; use dev.tidemark.shard.Failures instead")
        .containsExactlyInAnyOrderElementsOf(ADAPTERS);
  }
}
