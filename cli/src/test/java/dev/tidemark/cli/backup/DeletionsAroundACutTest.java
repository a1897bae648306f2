package dev.tidemark.cli.backup;

import static org.assertj.core.api.Assertions.assertThat;

import dev.tidemark.cli.CommandUnderTest;
import dev.tidemark.testing.Await;
import java.io.IOException;
import java.util.Map;
import java.util.concurrent.Future;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/**
 * A topic that is deleted before a cut does not spoil it, and one that is deleted after it does.
 */
@Tag("slow")
@Tag("storage")
class DeletionsAroundACutTest extends WithBackedUpCluster {
  /**
   * The first pass takes 2 s. The second takes 3 s, which is no gain, so the cut follows it. What
   * is written meanwhile is left for the finish.
   */
  private Future<CommandUnderTest> backUpUntilItsLastPass() throws Exception {
    cluster.create("doomed", 1, Map.of());
    cluster.create("busy", 1, Map.of("retention.ms", "3600000"));
    cluster.write("busy", LARGE.subList(0, 20));
    var running = background.submit(() -> backup("--rate 1MB"));
    Await.until("the first pass", () -> storedBytes() > 0);
    cluster.write("busy", LARGE);
    Await.until("the second pass", () -> storedBytes() > 2_100_000);
    return running;
  }

  private long storedBytes() throws IOException {
    return files(".log").stream().mapToLong(file -> file.toFile().length()).sum();
  }

  @Test
  void aDeletionDuringTheLastPassNeedsNoSecondCut() throws Exception {
    var running = backUpUntilItsLastPass();

    cluster.delete("doomed");

    assertThat(running.get().requireSuccess().err())
        .doesNotContain("taken again", "not one instant");
    assertThat(running.get().out()).contains("1 topic");
  }

  @Test
  void aTopicOfTheCutIsNeverLeftOutSilently() throws Exception {
    var running = backUpUntilItsLastPass();
    cluster.write("doomed", LARGE);
    Await.until("the finish", () -> files(".log").size() == 2);

    cluster.delete("doomed");

    assertThat(running.get().requireSuccess().err())
        .contains("doomed-0 was deleted before it was copied");
  }
}
