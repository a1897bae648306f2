package dev.tidemark.examples;

import static dev.tidemark.client.Consistency.eventual;
import static dev.tidemark.client.Consistency.linearizable;
import static dev.tidemark.client.Consistency.session;
import static dev.tidemark.client.PositionException.Reason.POSITION_EXPIRED;
import static dev.tidemark.client.PositionException.Reason.POSITION_PENDING;
import static dev.tidemark.client.PositionException.Reason.TOPIC_REPLACED;
import static dev.tidemark.client.TidemarkClient.EARLIEST;
import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.junit.jupiter.api.Assertions.assertThrows;

import dev.tidemark.client.PositionException;
import dev.tidemark.client.TidemarkClient;
import dev.tidemark.client.Token;
import dev.tidemark.testkit.PartitionState;
import java.util.Map;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.admin.RecordsToDelete;
import org.apache.kafka.clients.consumer.OffsetOutOfRangeException;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.TopicPartition;
import org.junit.jupiter.api.Test;

/** A token before its record is committed, and after the record or its topic is deleted. */
class TokenLifetimeTest extends ClientExample {
  @Test
  void anUncommittedRecordIsPending() {
    TidemarkClient client = connect("acks", "1");
    TidemarkClient impatient = connect("default.api.timeout.ms", "1000");
    orders().followers().forEach(cluster::hold);
    Token token = client.write(order("a"));
    assertThat(client.read(ORDERS, 0, linearizable()).records()).isEmpty();
    assertThat(rejection(impatient, token).reason()).isEqualTo(POSITION_PENDING);

    cluster.heal();
    assertThat(values(client.read(ORDERS, 0, session(token)))).containsExactly("a");
  }

  @Test
  void aDeletedRecordIsVerifiedOrExpiredButNeverLost(Admin admin) throws Exception {
    TidemarkClient client = connect();
    Token token = client.write(order("a"));
    client.write(order("same epoch"));
    cluster.elect("orders", 0, orders().followers().get(0));
    client.write(order("next epoch"));

    deleteBefore(admin, 1);
    assertThat(values(client.read(ORDERS, EARLIEST, session(token))))
        .containsExactly("same epoch", "next epoch");
    assertThrows(OffsetOutOfRangeException.class, () -> client.read(ORDERS, 0, eventual()));
    deleteBefore(admin, 2);
    assertThat(rejection(client, token).reason()).isEqualTo(POSITION_EXPIRED);
    deleteBefore(admin, 3);
    PositionException expired = rejection(client, token);
    assertThat(expired.reason()).isEqualTo(POSITION_EXPIRED);
    assertThat(client.read(ORDERS, EARLIEST, session(expired.currentToken())).nextOffset())
        .isEqualTo(3);
  }

  @Test
  void aRecreatedTopicIsNoticedThoughOffsetAndEpochMatch() {
    TidemarkClient client = connect();
    Token token = client.write(order("a"));
    assertThat(client.read(ORDERS, 0, session(token)).token()).isEqualTo(token);
    cluster.reset();
    connect().write(order("b"));

    assertThat(rejection(client, token).reason()).isEqualTo(TOPIC_REPLACED);
    assertThat(values(client.read(ORDERS, 0, session(client.write(order("c"))))))
        .containsExactly("b", "c");
  }

  @Test
  void aTokenMayPointAtTheEpochMarkerOfAQuorumTopic() {
    cluster.createTopic(
        "quorum", 1, 3, Map.of("tidemark.commit.slack", "1", "min.insync.replicas", "2"));
    int first = cluster.awaitLeader("quorum", 0);
    cluster.stop(first); // the first epoch has no marker
    cluster.start(first);
    cluster.await("quorum", 0, PartitionState::isReplicated);
    var partition = new TopicPartition("quorum", 0);
    TidemarkClient client = connect();
    Token marker = client.read(partition, 0, linearizable()).token();
    assertThat(marker.offset()).isZero();
    cluster.kill(cluster.awaitLeader("quorum", 0));
    client.write(new ProducerRecord<>("quorum", "after two markers".getBytes(UTF_8)));

    assertThat(values(client.read(partition, 0, session(marker))))
        .containsExactly("after two markers");
    Token overwritten = new Token(marker.topicId(), 0, 1, marker.leaderEpoch());
    assertThatThrownBy(() -> client.read(partition, 0, session(overwritten)))
        .hasMessageContaining("POSITION_LOST (final=true)");
  }

  private static void deleteBefore(Admin admin, long offset) throws Exception {
    admin.deleteRecords(Map.of(ORDERS, RecordsToDelete.beforeOffset(offset))).all().get();
  }
}
