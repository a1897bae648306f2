package dev.tidemark.examples;

import static org.assertj.core.api.Assertions.assertThat;
import static org.junit.jupiter.api.Assertions.assertThrows;

import dev.tidemark.client.FenceTopic;
import dev.tidemark.client.Fences;
import dev.tidemark.client.TidemarkClient;
import dev.tidemark.client.Token;
import dev.tidemark.testkit.Bootstrap;
import java.util.List;
import org.apache.kafka.clients.consumer.CommitFailedException;
import org.apache.kafka.common.Uuid;
import org.junit.jupiter.api.Test;

/**
 * A worker pauses, another takes over, and the first wakes up believing that it is still in charge.
 */
class FencingTest extends ClientExample {
  @Test
  void theDatabaseRejectsAHolderThatPausedAfterItsClaim() throws Exception {
    try (var ledger = new FencedLedger("jdbc:h2:mem:")) {
      Fences fences = connect().fences();
      Token paused = fences.acquire("ledger", "worker 1");
      assertThat(ledger.append(paused, "first")).isTrue();

      cluster.kill(cluster.awaitLeader(FenceTopic.NAME, 0)); // tokens stay ordered across failovers
      Token successor = fences.acquire("ledger", "worker 2");
      assertThat(ledger.append(successor, "second")).isTrue();

      assertThat(ledger.append(paused, "late")).isFalse();
      assertThat(ledger.append(new Token(Uuid.randomUuid(), 0, 99, 99), "another topic id"))
          .isFalse();
      assertThat(ledger.entries()).containsExactly("first", "second");
    }
  }

  @Test
  void aMemberThatPausedBeforeItsClaimGetsNoToken(@Bootstrap String servers) throws Exception {
    TidemarkClient client = connect();
    Fences fences = client.fences();
    client.write(order("work"));
    String[] group = {
      "group.id", "workers", "enable.auto.commit", "false", "fetch.max.wait.ms", "10"
    };
    try (var ledger = new FencedLedger("jdbc:h2:mem:");
        var paused = Clients.consumer(servers, group);
        var successor = Clients.consumer(servers, group)) {
      paused.subscribe(List.of("orders"));
      Clients.read(paused, 1);
      cluster.group("workers").expire(paused.groupMetadata().memberId());
      successor.subscribe(List.of("orders"));
      Clients.read(successor, 1);
      Token token = fences.acquireAsMember("ledger", successor, ORDERS, 0);

      assertThrows(
          CommitFailedException.class, () -> fences.acquireAsMember("ledger", paused, ORDERS, 0));
      assertThat(ledger.append(token, "work")).isTrue();

      // If somebody else does write with a higher token, the rightful owner claims again.
      assertThat(ledger.append(fences.acquire("ledger", "operator"), "correction")).isTrue();
      assertThat(ledger.append(token, "more work")).isFalse();
      assertThat(ledger.append(fences.acquireAsMember("ledger", successor, ORDERS, 1), "more work"))
          .isTrue();
    }
  }
}
