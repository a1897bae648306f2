package dev.tidemark.controller;

import static dev.tidemark.controller.ControlledCluster.SESSION_MS;
import static org.assertj.core.api.Assertions.assertThat;

import dev.tidemark.controller.election.MetadataDraft;
import dev.tidemark.protocol.AdminRequests;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import org.apache.kafka.common.Uuid;
import org.apache.kafka.common.errors.DuplicateBrokerRegistrationException;
import org.apache.kafka.common.errors.NotControllerException;
import org.apache.kafka.common.message.BrokerHeartbeatRequestData;
import org.apache.kafka.common.message.BrokerHeartbeatResponseData;
import org.apache.kafka.common.message.CreateTopicsResponseData;
import org.apache.kafka.common.message.DeleteTopicsRequestData;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** No partition gets a leader while a lease may cover another under the same topic name. */
class OneLeaderTest {
  private final ControlledCluster cluster = ControlledCluster.of(3);

  private CapturedReply<CreateTopicsResponseData> create(String name) {
    var request = AdminRequests.createTopic(name, 1, 1, Map.of());
    CapturedReply<CreateTopicsResponseData> answer = new CapturedReply<>();
    cluster.controller.createTopics(request, answer);
    cluster.data.runAll();
    return answer;
  }

  private void delete(String name) {
    cluster.controller.deleteTopics(
        new DeleteTopicsRequestData().setTopicNames(List.of(name)), new CapturedReply<>());
    cluster.data.runAll();
  }

  private void unregister(int id) {
    cluster.controller.unregisterBroker(id, new CapturedReply<>());
    cluster.data.runAll();
  }

  private void failOverIf(boolean condition) {
    if (condition) {
      cluster.failOver();
    }
  }

  private static boolean grantsLease(BrokerHeartbeatResponseData response) {
    return response.errorCode() == 0 && !response.isFenced();
  }

  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  void aNameIsReusedAsSoonAsAllBrokersHaveAppliedTheDeletion(boolean failsOver) {
    cluster.create("t", 1, 2);
    delete("t");
    failOverIf(failsOver);

    CapturedReply<CreateTopicsResponseData> created = create("t");
    cluster.sendHeartbeat(2);
    cluster.sendHeartbeat(3);
    assertThat(created.isDone()).isFalse();

    cluster.sendHeartbeat(1);
    assertThat(created.get().topics().find("t").errorCode()).isZero();
  }

  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  void aNameWaitsForTheLeaseOfASilentLeaderAndOtherNamesDoNot(boolean failsOver) {
    cluster.create("t", 1, 2);
    delete("t");
    failOverIf(failsOver);

    CapturedReply<CreateTopicsResponseData> created = create("t");
    assertThat(create("other").isDone()).isTrue();
    cluster.advance(SESSION_MS - 1_000, 2, 3);
    assertThat(created.isDone()).isFalse();

    cluster.advance(1_500, 2, 3);
    assertThat(created.get().topics().find("t").errorCode()).isZero();
  }

  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  void aNameWaitsForTheLeaseOfAnUnregisteredLeader(boolean failsOver) {
    cluster.create("t", 1, 2);
    delete("t");
    unregister(1);
    failOverIf(failsOver);

    CapturedReply<CreateTopicsResponseData> created = create("t");
    cluster.advance(SESSION_MS - 1_000, 2, 3);
    assertThat(created.isDone()).isFalse();

    cluster.advance(1_500, 2, 3);
    assertThat(created.get().topics().find("t").errorCode()).isZero();
  }

  @Test
  void aWaitingCreationIsSentToTheNextController() {
    cluster.create("t", 1, 2);
    delete("t");
    CapturedReply<CreateTopicsResponseData> created = create("t");

    cluster.log.depose();
    cluster.control.advance(100);

    assertThat(created.failure).isInstanceOf(NotControllerException.class);
  }

  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  void aFencingThatEndsAfterItsFirstBatchRenewsNoLease(boolean failsOver) {
    cluster.create("a", Collections.nCopies(MetadataDraft.MAX_CHANGES, List.of(1, 2)));
    cluster.create("b", 1, 2);
    BrokerHeartbeatRequestData unaware = cluster.heartbeat(1);
    cluster.advance(SESSION_MS - 1_000, 2, 3);
    cluster.log.hold();
    for (int ms = 0; ms < 1_000 && cluster.log.heldCommits() == 0; ms++) {
      cluster.control.advance(1);
    }
    cluster.log.failNext();
    cluster.log.releaseAll();
    cluster.data.runAll();
    failOverIf(failsOver);
    assertThat(cluster.broker(1).fenced()).isFalse();
    assertThat(cluster.partition("a").leader).isEqualTo(2);

    assertThat(grantsLease(cluster.roundTrip(unaware))).isFalse();
    assertThat(grantsLease(cluster.sendHeartbeat(1))).isTrue();
  }

  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  void aNewProcessWithTheIdOfAnUnregisteredLeaderWaitsForItsLease(boolean failsOver) {
    cluster.create("t", 1, 2);
    unregister(1);
    failOverIf(failsOver);
    var successor = cluster.registration(1).setLogDirs(List.of(new Uuid(5_000, 1)));

    assertThat(cluster.register(successor).failure)
        .isInstanceOf(DuplicateBrokerRegistrationException.class);
    assertThat(cluster.partition("t").hasLeader()).isFalse();

    cluster.advance(SESSION_MS, 2, 3);
    assertThat(cluster.partition("t").leader).isEqualTo(2);
    assertThat(cluster.register(successor).failure).isNull();
  }

  /** The replica may have been moving to that directory, and may still serve from its old one. */
  @Test
  void aLeaderWhoseLogDirectoryFailsIsReplacedOnlyAfterItAppliesTheChange() {
    Uuid second = new Uuid(5_000, 1);
    List<Uuid> directories = List.of(ControlledCluster.directoryId(1), second);
    cluster.register(cluster.registrationAfterCleanShutdown(1).setLogDirs(directories)).get();
    cluster.sendHeartbeat(1);
    cluster.create("t", 1, 2);
    List<Uuid> failed = List.of(cluster.partition("t").directory(1));

    cluster.roundTrip(cluster.heartbeat(1).setOfflineLogDirs(failed));
    assertThat(cluster.partition("t").hasLeader()).isFalse();

    cluster.roundTrip(cluster.heartbeat(1).setOfflineLogDirs(failed));
    assertThat(cluster.partition("t").leader).isEqualTo(2);
  }

  @Test
  void aBrokerThatAppliesNoMetadataIsFencedAfterASession() {
    BrokerHeartbeatRequestData stalled = cluster.heartbeat(1);
    for (int second = 0; second < 8; second++) {
      cluster.roundTrip(stalled);
      cluster.advance(900, 2, 3);
    }
    assertThat(cluster.broker(1).fenced()).isFalse();

    for (int second = 0; second < 3; second++) {
      cluster.roundTrip(stalled);
      cluster.advance(900, 2, 3);
    }
    assertThat(cluster.broker(1).fenced()).isTrue();
  }
}
