package dev.tidemark.api;

import static org.assertj.core.api.Assertions.assertThat;

import dev.tidemark.env.Background;
import dev.tidemark.env.Background.Work;
import dev.tidemark.env.Reply;
import dev.tidemark.logdir.LogDirStatus;
import dev.tidemark.virtual.FakeShard;
import dev.tidemark.virtual.VirtualDisk;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.Stream;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class FreeSpaceCheckTest {
  private final FakeShard shard = new FakeShard();
  private final List<String> calls = new ArrayList<>();

  private LogDirStatus dir(String state) {
    VirtualDisk disk = new VirtualDisk(1);
    disk.faults().capacityBytes(0);
    Background failing =
        new Background() {
          @Override
          public <T> void run(String queue, Work<T> work, Reply<T> reply) {
            shard.run(
                queue,
                () -> {
                  throw new IOException("Input/output error");
                },
                reply);
          }
        };
    return new LogDirStatus(
        disk.root().directory(state),
        true,
        id -> false,
        state.equals("full") ? shard : failing,
        List.of());
  }

  @ParameterizedTest
  @CsvSource({"broken,full,true", "full,broken,true", "full,full,false"})
  void anIoErrorInAnyDirectoryIsReported(String first, String second, boolean isReported) {
    List<LogDirStatus> dirs = Stream.of(first, second).map(this::dir).toList();

    new FreeSpaceCheck(1, () -> dirs, () -> calls.add("failed"))
        .check(() -> calls.add("available"), error -> calls.add("unavailable"));
    shard.runAll();

    assertThat(calls)
        .isEqualTo(isReported ? List.of("failed", "unavailable") : List.of("unavailable"));
  }
}
