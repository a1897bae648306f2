package dev.tidemark.bench.rig;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.nio.file.Path;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class RigTest {
  @Test
  void closingKillsChildrenAndDeletesScratchFiles(@TempDir Path directory) throws Exception {
    Rig rig = new Rig(directory.resolve("home"), directory.resolve("logs"));
    Process child = rig.start(List.of("cat"), rig.newDirectory("node").resolve("output"));

    rig.close();

    assertThat(child.isAlive()).isFalse();
    assertThat(directory.resolve("home")).isEmptyDirectory();
    assertThatThrownBy(() -> rig.start(List.of("cat"), rig.log("late")))
        .hasMessageContaining("shutting down");
  }

  @Test
  void cpuTimeIsFoundBehindAThreadNameWithSpaces() {
    assertThat(Usage.cpuSeconds("7 (C2 (a) b) S 1 2 3 4 5 6 7 8 9 10 150 25 1000 1000 20"))
        .isEqualTo(1.75);
  }

  @Test
  void stealTimeIsTheEighthCounter() {
    assertThat(Usage.stealSeconds("cpu  1 2 3 4 5 6 7 250 9 10")).isEqualTo(2.5);
  }

  @Test
  void theCpuOfARecordLeavesOutTheCompilers() {
    Usage used = new Usage(12, 5, 2, 0, 0, 0).since(new Usage(10, 2, 1, 0, 0, 0));
    assertThat(used.microsWithoutJit(1_000)).isEqualTo(2_000);
  }
}
