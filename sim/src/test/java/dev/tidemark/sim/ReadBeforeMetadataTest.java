package dev.tidemark.sim;

import static org.assertj.core.api.Assertions.assertThat;

import dev.tidemark.freshness.ContractRead;
import dev.tidemark.freshness.RecordResult;
import dev.tidemark.metadata.CommitConfig;
import dev.tidemark.metadata.ReadConfig;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import org.apache.kafka.common.protocol.Errors;
import org.junit.jupiter.api.Test;

class ReadBeforeMetadataTest {
  private static final String TOPIC = "events";

  @Test
  void aReadThatArrivesBeforeItsTopicObeysTheTopicsBound() throws IOException {
    ClusterDriver driver = new ClusterDriver(1, 3);
    ClusterNode late = driver.broker(3);
    late.stallMetadata(true);
    driver.cut(1, 3);
    driver.requestTopic(
        TOPIC, 1, List.of(1, 2, 3), CommitConfig.SLACK, "1", ReadConfig.MAX_STALENESS_MS, "0");
    driver.await(() -> driver.leads(1, TOPIC));
    assertThat(driver.produceAll(1, TOPIC, "committed")).isEqualTo(Errors.NONE);

    List<RecordResult> results = new ArrayList<>();
    var read =
        new ContractRead(TOPIC, 0, 0, 1_000, ContractRead.UNBOUNDED, null, false, false, 1_000);
    late.onDataShard(() -> late.records().read(read, results::add));
    driver.runForMs(1);
    assertThat(results).isEmpty();
    late.stallMetadata(false);
    driver.await(() -> !results.isEmpty());

    assertThat(results).containsExactly(new RecordResult.Redirect(1));
  }
}
