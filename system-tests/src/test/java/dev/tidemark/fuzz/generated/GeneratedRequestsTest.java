package dev.tidemark.fuzz.generated;

import static org.assertj.core.api.Assertions.assertThat;

import java.nio.file.Files;
import java.nio.file.Path;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/**
 * Well-formed requests of every API and version, generated from Kafka's specifications: none may
 * cause an internal error, a leak, a wedged connection or work out of proportion, or keep an
 * administrator from being served. {@link Episode} has the checks. {@code
 * -Dtidemark.fuzz.requests=N} and {@code -Dtidemark.fuzz.seed=N} choose how many and which; a
 * failure names the seed that repeats it as the first episode.
 */
@Tag("slow")
@Tag("fuzz")
class GeneratedRequestsTest {
  private static final int REQUESTS =
      Integer.getInteger(
          "tidemark.fuzz.requests", 3_000 * Integer.getInteger("tidemark.rounds", 1));
  private static final long SEED = Long.getLong("tidemark.fuzz.seed", 1);

  @Test
  void noWellFormedRequestHarmsANodeWithASmallHeap(@TempDir Path directory) throws Exception {
    run(directory, SEED, REQUESTS);
  }

  /**
   * Regressions: share state requests without topics or partitions, the buffers that a coordinator
   * keeps for each partition, and errors in the log for requests about share groups. A new API
   * changes what each seed sends.
   */
  @Tag("nightly")
  @ParameterizedTest
  @ValueSource(longs = {1_967, 2_002, 2_005, 810_081, 820_028, 820_080, 830_253, 840_329})
  void episodesThatOnceFoundABugPass(long seed, @TempDir Path directory) throws Exception {
    run(directory, seed, 1);
  }

  private static void run(Path directory, long seed, int requests) throws Exception {
    Path output = directory.resolve("output");
    Process process =
        new ProcessBuilder(
                Path.of(System.getProperty("java.home"), "bin", "java").toString(),
                "-ea",
                "-Xmx" + GeneratedRequests.HEAP_BYTES,
                GeneratedRequests.STACK_OPTION,
                "-XX:+UseSerialGC",
                "-XX:MarkSweepDeadRatio=0", // so that a collection leaves only live objects
                "-XX:TieredStopAtLevel=" + (requests < 20_000 ? 1 : 4),
                "-cp",
                System.getProperty("java.class.path"),
                GeneratedRequests.class.getName(),
                Long.toString(seed),
                Integer.toString(requests))
            .redirectErrorStream(true)
            .redirectOutput(output.toFile())
            .start();
    try {
      int status = process.waitFor();
      System.out.print(Files.readString(output));
      assertThat(status).as(Files.readString(output)).isZero();
    } finally {
      process.destroyForcibly();
    }
  }
}
