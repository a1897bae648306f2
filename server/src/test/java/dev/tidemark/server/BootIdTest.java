package dev.tidemark.server;

import static org.assertj.core.api.Assertions.assertThat;

import java.nio.file.Path;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class BootIdTest {
  @Test
  void aLogDirectoryBelongsToTheInnermostAndLatestMount() {
    List<String> mounts =
        List.of(
            "20 1 8:1 / / rw",
            "31 20 8:16 / /my\\040data rw",
            "32 31 8:32 / /my\\040data rw",
            "33 20 8:48 / /my rw");

    assertThat(BootId.mountOf(Path.of("/my data/logs"), mounts)).isEqualTo("32 8:32");
    assertThat(BootId.mountOf(Path.of("/my data2"), mounts)).isEqualTo("20 8:1");
  }

  @Test
  void theSameMountGivesTheSameIdAndAnUnknownBootStaysUnknown(@TempDir Path logDir) {
    List<String> logDirs = List.of(logDir.toString());

    assertThat(BootId.withMounts("boot", logDirs))
        .startsWith("boot")
        .isEqualTo(BootId.withMounts("boot", logDirs));
    assertThat(BootId.withMounts("", logDirs)).isEmpty();
  }
}
