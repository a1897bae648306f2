package dev.tidemark.server.fs;

import static org.assertj.core.api.Assertions.assertThat;

import dev.tidemark.server.node.BrokerProcess;
import dev.tidemark.server.node.FormatOptions;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.PosixFilePermissions;
import java.util.List;
import java.util.Map;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class FileAccessTest {
  @Test
  void otherUsersCannotReadWhatANodeCreates(@TempDir Path parent) throws Exception {
    Path data = parent.resolve("data");
    FormatOptions format =
        FormatOptions.DEFAULTS.withScram(List.of("SCRAM-SHA-256=[name=a,password=b]"));

    BrokerProcess.start(
            Map.of("listeners", "PLAINTEXT://127.0.0.1:0", "log.dirs", data.toString()), format)
        .stop();

    try (Stream<Path> created = Files.walk(data)) {
      assertThat(created)
          .hasSizeGreaterThan(4)
          .allSatisfy(path ->
              assertThat(PosixFilePermissions.toString(Files.getPosixFilePermissions(path)))
                  .as(path.toString())
                  .endsWith("---"));
    }
  }
}
