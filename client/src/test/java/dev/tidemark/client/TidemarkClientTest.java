package dev.tidemark.client;

import static dev.tidemark.client.FakeCluster.PARTITION;
import static dev.tidemark.client.FakeCluster.record;
import static dev.tidemark.client.TidemarkClient.EARLIEST;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.assertj.core.api.Assertions.catchThrowableOfType;

import dev.tidemark.client.FakeCluster.Step;
import java.util.concurrent.CompletableFuture;
import org.apache.kafka.clients.producer.MockProducer;
import org.apache.kafka.common.errors.InterruptException;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.Test;

class TidemarkClientTest {
  private final FakeCluster cluster = new FakeCluster();
  private final FakePartition log = cluster.leader();

  @AutoClose
  private final TidemarkClient client = cluster.connect("acks", "1", "tidemark.read.wait.ms", 1);

  @Test
  void aSessionNoticesALostWriteBehindALaterOneUntilItAcceptsTheLoss() {
    Session session = client.newSession();
    session.write(record("lost"));
    log.failOver();
    cluster.before(Step.PRODUCE_RESPONSE, log::commit);
    session.write(record("kept"));

    assertThatThrownBy(() -> session.read(PARTITION, 0)).hasMessageStartingWith("POSITION_LOST");
    var again = catchThrowableOfType(PositionException.class, () -> session.read(PARTITION, 0));
    session.adopt(PARTITION.topic(), again.currentToken());

    assertThat(FakeCluster.values(session.read(PARTITION, 0))).containsExactly("kept");
  }

  @Test
  void closeWaitsForTheTokensOfAcknowledgedWrites() {
    CompletableFuture<Token> token = client.send(record("a"));

    client.close();

    assertThat(token).isCompletedWithValue(log.tokenOf("a").orElseThrow());
    assertThatThrownBy(() -> client.write(record("b"))).hasMessage("The client is closed.");
    assertThatThrownBy(() -> client.read(PARTITION, 0, Consistency.eventual()))
        .hasMessage("The client is closed.");
  }

  @Test
  void anInterruptedThreadStillClosesEveryConnection() {
    client.write(record("a"));
    client.fences().acquire("ledger", "");
    log.deleteBefore(1);
    client.read(PARTITION, EARLIEST, Consistency.session(log.commit("b")));

    Thread.currentThread().interrupt();
    assertThatThrownBy(client::close).isInstanceOf(InterruptException.class);

    assertThat(Thread.interrupted()).isTrue();
    assertThat(cluster.producers()).hasSize(2).allMatch(MockProducer::closed);
    assertThat(cluster.consumers()).hasSizeGreaterThan(1).allMatch(FakeConsumer::closed);
  }
}
