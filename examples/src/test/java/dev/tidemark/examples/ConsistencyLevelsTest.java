package dev.tidemark.examples;

import static dev.tidemark.client.Consistency.bounded;
import static dev.tidemark.client.Consistency.eventual;
import static dev.tidemark.client.Consistency.linearizable;
import static dev.tidemark.client.Consistency.session;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.tidemark.client.ReadResult;
import dev.tidemark.client.TidemarkClient;
import dev.tidemark.client.Token;
import java.time.Duration;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

/** The follower in the reader's rack has stopped replicating, and each level deals with that. */
class ConsistencyLevelsTest extends ClientExample {
  private TidemarkClient reader;
  private Token newest;

  @BeforeEach
  void cutOffTheNearestFollower() {
    int follower = orders().followers().get(0);
    TidemarkClient writer = connect();
    reader = connect("client.rack", "r" + follower, "tidemark.read.wait.ms", "300");
    writer.write(order("old"));
    assertThat(reader.read(ORDERS, 0, linearizable()).redirected()).isFalse();

    cluster.hold(follower, "orders", 0);
    var sent = writer.send(order("new"));
    cluster.step(follower, "orders", 0); // it has the record, but never learns of the commit
    newest = sent.join();
  }

  @Test
  void anEventualReadIsStaleAndATokenCuresIt() {
    assertThat(values(reader.read(ORDERS, 0, eventual()))).containsExactly("old");
    assertThat(reader.read(ORDERS, 1, eventual()).records()).isEmpty();

    ReadResult result = reader.read(ORDERS, 0, session(newest));
    assertThat(values(result)).containsExactly("old", "new");
    assertThat(result.token()).isEqualTo(newest);
    assertThat(result.redirected()).isTrue();
  }

  @Test
  void aBoundedReadIsStaleOnlyWithinItsBound() {
    ReadResult tolerant = reader.read(ORDERS, 0, bounded(Duration.ofHours(1)));
    assertThat(values(tolerant)).containsExactly("old");
    Duration staleness = tolerant.staleness().orElseThrow();
    assertThat(staleness).isPositive();

    assertThat(values(reader.read(ORDERS, 0, bounded(staleness.dividedBy(2)))))
        .containsExactly("old", "new");
  }

  @Test
  void aLinearizableReadNeedsNoToken() {
    ReadResult result = reader.read(ORDERS, 0, linearizable());
    assertThat(values(result)).containsExactly("old", "new");
    assertThat(result.staleness()).contains(Duration.ZERO);
    assertThat(result.highWatermark()).isEqualTo(2);
  }

  @Test
  void aFrozenFollowerDoesNotBlockARead() {
    cluster.freeze(orders().followers().get(0));
    assertThat(values(reader.read(ORDERS, 0, linearizable()))).containsExactly("old", "new");
  }

  @Test
  void withoutAReadPointAReadFailsInsteadOfWeakening() {
    cluster.requests("LIST_OFFSETS").refuseNext(Integer.MAX_VALUE, "OFFSET_NOT_AVAILABLE");
    TidemarkClient impatient = connect("default.api.timeout.ms", "300");
    assertThatThrownBy(() -> impatient.read(ORDERS, 0, linearizable()))
        .hasMessageContaining("Timed out");
    assertThat(values(reader.read(ORDERS, 0, eventual()))).containsExactly("old");
  }
}
