package dev.tidemark.examples;

import static dev.tidemark.client.Consistency.session;
import static dev.tidemark.client.PositionException.Reason.POSITION_LOST;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.junit.jupiter.api.Assertions.assertThrows;

import dev.tidemark.client.PositionException;
import dev.tidemark.client.Session;
import dev.tidemark.client.TidemarkClient;
import dev.tidemark.client.Token;
import dev.tidemark.testkit.Fault;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.Test;

/** What becomes of a token when the leader dies. */
class TokenFailoverTest extends ClientExample {
  @Test
  void aSessionReportsItsLostWriteUntilTheApplicationAcceptsTheLoss() {
    Session session = connect("acks", "1").newSession();
    orders().followers().forEach(cluster::hold);
    Token lost = session.write(order("lost"));
    failOver();
    Token other = session.write(order("other"));
    assertThat(other.offset()).isEqualTo(lost.offset());

    var failure = assertThrows(PositionException.class, () -> session.read(ORDERS, 0));
    assertThat(failure.reason()).isEqualTo(POSITION_LOST);
    assertThat(failure.isFinal()).isTrue();
    assertThat(failure.token()).contains(lost);
    assertThat(failure.currentToken()).isEqualTo(other);

    session.adopt("orders", failure.currentToken());
    assertThat(values(session.read(ORDERS, 0))).containsExactly("other");
  }

  @Test
  void aWriteThatLearnsTheEpochAfterTheFailoverDoesNotGetAnotherRecordsToken() {
    TidemarkClient client = connect("acks", "1");
    client.leaderEpoch(ORDERS);
    orders().followers().forEach(cluster::hold);
    CompletableFuture<Token> sent;
    try (Fault epochLookup = cluster.requests("LIST_OFFSETS").holdAnswers()) {
      sent = client.send(order("lost"));
      epochLookup.await(1);
      failOver();
    }
    connect().write(order("other"));

    assertThatThrownBy(sent::join).hasMessageContaining("POSITION_LOST (final=true)");
  }

  @Test
  void aRetryThatTheNextLeaderDeduplicatesKeepsTheEpochOfItsBatch() {
    TidemarkClient client = connect();
    int epoch = orders().leaderEpoch();
    CompletableFuture<Token> sent;
    try (Fault response = cluster.requests("PRODUCE").holdAnswers()) {
      sent = client.send(order("once"));
      response.await(1);
      failOver();
    }

    assertThat(sent.join().leaderEpoch()).isEqualTo(epoch).isLessThan(client.leaderEpoch(ORDERS));
    assertThat(values(client.read(ORDERS, 0, session(sent.join())))).containsExactly("once");
  }

  @Test
  void aLossThatIsNotFinalCanBeUndoneByTheNextFailover() {
    TidemarkClient client = connect("acks", "1");
    int first = orders().leader();
    int second = orders().followers().get(0);
    int third = orders().followers().get(1);
    cluster.hold(second);
    Token token = client.write(order("b"));
    cluster.await("orders", 0, state -> state.replica(third).logEndOffset() == 1);
    cluster.link(second, third).cut(); // so the third never learns that it should truncate
    cluster.kill(first);
    assertThat(orders().leader()).isEqualTo(second);

    assertThat(rejection(client, token)).hasMessageContaining("POSITION_LOST (final=false)");

    cluster.kill(second);
    assertThat(orders().leader()).isEqualTo(third);
    cluster.start(first);
    assertThat(values(client.read(ORDERS, 0, session(token)))).containsExactly("b");
  }
}
