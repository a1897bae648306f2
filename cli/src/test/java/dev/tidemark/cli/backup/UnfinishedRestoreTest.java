package dev.tidemark.cli.backup;

import static org.assertj.core.api.Assertions.assertThat;

import dev.tidemark.cli.health.PrintedRemedies;
import dev.tidemark.testing.Await;
import java.util.List;
import org.apache.kafka.clients.admin.OffsetSpec;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** What an operator sees and does after a restore was interrupted. */
@Tag("slow")
@Tag("storage")
class UnfinishedRestoreTest extends WithBackedUpCluster {
  private final PrintedRemedies remedies =
      new PrintedRemedies(() -> cluster.attempt(PrintedRemedies.DOCTOR).json());
  private List<String> records;

  @BeforeEach
  void interruptARestore() throws Exception {
    records = fill("t", LARGE);
    backup("").requireSuccess();
    var _ = background.submit(() -> restore("--topic t --as copy --rate 1kB"));
    cluster.awaitTopic("copy", true);
    Await.until("some records", () -> cluster.offset("copy", OffsetSpec.latest()) > 0);
    interrupt();
  }

  @Test
  void doctorReportsItUntilTheTopicIsDeleted() throws Exception {
    assertThat(cluster.attempt("doctor").out()).contains("WARNING restore-unfinished copy");
    remedies.follow("restore-unfinished", "topic describe").requireSuccess();

    cluster.run(remedies.printed("restore-unfinished", "topic delete"));

    remedies.awaitGone("restore-unfinished");
  }

  @Test
  void afterAnotherBackupItContinuesOnlyWithItsOwnGeneration() throws Exception {
    cluster.write("t", List.of("later"));
    backup("").requireSuccess();

    assertThat(restore("--topic t --as copy").err()).contains("generation-1", "--generation");
    assertThat(restore("--topic t --as copy --generation 1").requireSuccess().out())
        .contains("generation 1");

    assertThat(cluster.read("copy")).isEqualTo(records);
    remedies.awaitGone("restore-unfinished");
  }
}
