package dev.tidemark.server.fs;

import static org.assertj.core.api.Assertions.assertThat;

import java.nio.file.Path;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class FileDescriptorsTest {
  @Test
  void theLimitIsKnownWithoutProc(@TempDir Path empty) {
    assertThat(FileDescriptors.readLimit(empty.resolve("limits")))
        .isPresent()
        .isEqualTo(FileDescriptors.readLimit(Path.of("/proc/self/limits")));
  }
}
