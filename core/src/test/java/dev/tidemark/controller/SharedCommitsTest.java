package dev.tidemark.controller;

import static org.assertj.core.api.Assertions.assertThat;

import dev.tidemark.controller.loop.AdminQueue;
import dev.tidemark.controller.loop.DecisionLoop;
import dev.tidemark.protocol.AdminErrors;
import dev.tidemark.protocol.AdminRequests;
import java.util.Map;
import org.apache.kafka.common.config.ConfigResource;
import org.apache.kafka.common.errors.KafkaStorageException;
import org.apache.kafka.common.errors.NotControllerException;
import org.apache.kafka.common.errors.ThrottlingQuotaExceededException;
import org.apache.kafka.common.message.CreateTopicsResponseData;
import org.apache.kafka.common.message.IncrementalAlterConfigsResponseData;
import org.apache.kafka.common.protocol.Errors;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

/** Requests arrive while the creation of the topic {@code t} is being committed. */
class SharedCommitsTest {
  private final ControlledCluster cluster = ControlledCluster.of(3);

  @BeforeEach
  void holdACommit() {
    cluster.log.hold();
    create("client", "t", 1);
  }

  @Test
  void anErrorThatRestsOnAnUncommittedChangeWaitsForTheCommit() {
    var first = create("a", "same", 1);
    var second = create("b", "same", 1);
    var third = create("c", "other", 1);

    cluster.log.releaseOne();
    assertThat(second.isDone()).isFalse();
    cluster.log.releaseOne();

    assertThat(AdminErrors.first(first.get())).isEqualTo(Errors.NONE);
    assertThat(AdminErrors.first(second.get())).isEqualTo(Errors.TOPIC_ALREADY_EXISTS);
    assertThat(AdminErrors.first(third.get())).isEqualTo(Errors.NONE);
  }

  @Test
  void aFailedCommitFailsAllItsRequestsAndReservesNoName() {
    var first = create("a", "x.y", 1);
    var second = create("b", "x_y", 1);

    cluster.log.failNext();
    cluster.log.releaseAll();

    assertThat(first.failure).isInstanceOf(KafkaStorageException.class);
    assertThat(second.failure).isInstanceOf(KafkaStorageException.class);
    assertThat(AdminErrors.first(create("b", "x_y", 1).get())).isEqualTo(Errors.NONE);
  }

  @Test
  void aRequestThatDoesNotFitGetsTheNextCommit() {
    var small = create("a", "small", 1);
    var large = create("b", "large", 1_500);

    cluster.log.releaseOne();
    cluster.log.releaseOne();
    assertThat(small.isDone()).isTrue();
    assertThat(large.isDone()).isFalse();
    cluster.log.releaseOne();

    assertThat(AdminErrors.first(large.get())).isEqualTo(Errors.NONE);
  }

  @Test
  void aConfigChangeWithElectionsCommitsAlone() {
    var plain = alter("retention.ms", "5");
    var electing = alter("unclean.leader.election.enable", "true");

    cluster.log.releaseOne();
    cluster.log.releaseOne();
    assertThat(plain.isDone()).isTrue();
    assertThat(electing.isDone()).isFalse();
    cluster.log.releaseAll();

    assertThat(AdminErrors.first(electing.get())).isEqualTo(Errors.NONE);
  }

  @Test
  void aFullQueueRejectsTheClientThatFilledIt() {
    for (int i = 1; i < AdminQueue.MAX_WAITING; i++) {
      create("busy", "t", 1);
    }
    var last = create("busy", "t", 1);
    var other = create("other", "other", 1);

    assertThat(last.failure).isInstanceOf(ThrottlingQuotaExceededException.class);
    cluster.log.releaseOne();
    cluster.log.releaseOne();
    assertThat(AdminErrors.first(other.get())).isEqualTo(Errors.NONE);
  }

  @Test
  void oneBrokerCannotFillTheQueue() {
    for (int i = 0; i < DecisionLoop.MAX_WAITING_PER_BROKER; i++) {
      cluster.send(cluster.heartbeat(1));
    }

    assertThat(cluster.send(cluster.heartbeat(1)).failure)
        .isInstanceOf(ThrottlingQuotaExceededException.class);
    assertThat(cluster.send(cluster.heartbeat(2)).failure).isNull();
  }

  @Test
  void aResignationFailsTheQueuedRequests() {
    var queued = create("a", "a", 1);

    cluster.log.depose();

    assertThat(queued.failure).isInstanceOf(NotControllerException.class);
  }

  private CapturedReply<CreateTopicsResponseData> create(
      String client, String topic, int partitions) {
    var reply = new CapturedReply<CreateTopicsResponseData>();
    cluster.controller.createTopics(
        AdminRequests.createTopic(topic, partitions, 1, Map.of()),
        new ClientReply<>(client, reply));
    return reply;
  }

  private CapturedReply<IncrementalAlterConfigsResponseData> alter(String key, String value) {
    var reply = new CapturedReply<IncrementalAlterConfigsResponseData>();
    cluster.controller.incrementalAlterConfigs(
        AdminRequests.alterConfig(ConfigResource.Type.TOPIC, "t", key, value), reply);
    return reply;
  }
}
