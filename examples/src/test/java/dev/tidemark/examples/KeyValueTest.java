package dev.tidemark.examples;

import static dev.tidemark.client.Consistency.eventual;
import static dev.tidemark.client.Consistency.linearizable;
import static dev.tidemark.client.Consistency.session;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.tidemark.client.Lookup;
import dev.tidemark.client.Session;
import dev.tidemark.client.TidemarkClient;
import dev.tidemark.client.Token;
import dev.tidemark.testkit.PartitionState;
import java.time.Duration;
import java.util.Map;
import java.util.Optional;
import org.junit.jupiter.api.Test;

/** A compacted topic as a map. */
class KeyValueTest extends ClientExample {
  @Test
  void aTokenCarriesAWriteToAnotherService() {
    cluster.createTopic("cities", 3, 3, Map.of("cleanup.policy", "compact"));
    TidemarkClient client = connect();
    var here = client.keyValue("cities");
    var there = connect("client.rack", "r2").keyValue("cities");
    assertThat(there.get("ada", eventual()).value()).isEmpty();

    String cookie = here.put("ada", "London").toString();
    assertThat(there.get("ada", session(Token.parse(cookie))).value()).contains("London");

    Session session = client.newSession();
    session.put(here, "kurt", "Vienna");
    Token deleted = session.delete(here, "ada");
    assertThat(session.get(there, "kurt").value()).contains("Vienna");
    assertThat(there.get("ada", linearizable()))
        .isEqualTo(new Lookup<>(Optional.empty(), deleted, Optional.of(Duration.ZERO)));
    assertThatThrownBy(() -> client.keyValue("orders"))
        .hasMessageContaining("Set cleanup.policy=compact");
  }

  @Test
  void aViewForgetsWhatAnUncleanElectionRemoved() {
    cluster.createTopic(
        "cities", 1, 2, Map.of("cleanup.policy", "compact", "min.insync.replicas", "1"));
    var cities = connect("acks", "1").keyValue("cities");
    PartitionState state = cluster.state("cities", 0);
    state.followers().forEach(cluster::hold);
    Token token = cities.put("ada", "London");
    cluster.time().advanceReplicaLag(Duration.ofMinutes(1));
    assertThat(cities.get("ada", session(token)).value()).contains("London");

    cluster.kill(state.leader());
    cluster.electUnclean("cities", 0);
    cities.put("kurt", "Vienna"); // at the same offset

    assertThat(cities.get("ada", linearizable()).value()).isEmpty();
    assertThat(cities.get("kurt", linearizable()).value()).contains("Vienna");
    assertThatThrownBy(() -> cities.get("ada", session(token)))
        .hasMessageContaining("POSITION_LOST");
  }

  @Test
  void anIdleViewDoesNotMissATombstoneThatCompactionRemoved() {
    cluster.createTopic(
        "cities",
        1,
        1,
        Map.of(
            "cleanup.policy",
            "compact",
            "delete.retention.ms",
            "1",
            "segment.ms",
            "1",
            "min.cleanable.dirty.ratio",
            "0"));
    var cities = connect().keyValue("cities");
    Token token = cities.put("ada", "London");
    assertThat(cities.get("ada", linearizable()).value()).contains("London");
    Token tombstone = cities.delete("ada");
    cluster.await(
        "cities",
        0,
        state -> {
          cities.put("kurt", "Vienna"); // rolls the segment
          return cluster.contents("cities", 0, state.leader()).firstKey() > tombstone.offset();
        });

    assertThat(cities.get("ada", session(token)).value()).isEmpty();
  }
}
