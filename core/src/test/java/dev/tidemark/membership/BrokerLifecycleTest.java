package dev.tidemark.membership;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.tidemark.config.LifecycleConfig;
import dev.tidemark.controller.Controller;
import dev.tidemark.controller.ControllerCalls;
import dev.tidemark.controller.FakeMetadataLog;
import dev.tidemark.controller.broker.BrokerIncarnation;
import dev.tidemark.controller.config.ControllerConfig;
import dev.tidemark.controller.liveness.BrokerProbe;
import dev.tidemark.env.Dialer;
import dev.tidemark.env.Reply;
import dev.tidemark.metadata.BrokerControlConfig;
import dev.tidemark.metadata.MetadataView;
import dev.tidemark.virtual.FakeShard;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.OptionalInt;
import org.apache.kafka.common.Uuid;
import org.apache.kafka.metadata.BrokerRegistration;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

/** A broker's lifecycle with the controller in the same process, on fake shards. */
class BrokerLifecycleTest {
  private static final String CLUSTER = "the-cluster";
  private static final int ID = 4;

  private final FakeShard data = new FakeShard();
  private final FakeShard control = new FakeShard();
  private final MetadataView view = new MetadataView();
  private final KnownController known = new KnownController();
  private final LeaderLease lease = LeaderLease.needed(data.clock(), 9_000);
  private final List<String> told = new ArrayList<>();
  private int ownSessionMs = 9_000;
  private Controller controller = newController();

  private Controller newController() {
    return new Controller(
        new FakeMetadataLog(),
        view,
        control,
        data,
        new ControllerConfig(9, 1, OptionalInt.empty(), true, Map.of()),
        new BrokerControlConfig(CLUSTER, 9_000, 9_000, true, true, 300_000, false),
        BrokerProbe.none());
  }

  @BeforeEach
  void start() throws Exception {
    controller.start();
    advance(0);
  }

  /** Advances time on both shards. */
  private void advance(long ms) {
    for (long passed = 0; passed <= ms; passed += 10) {
      for (int i = 0; i < 5; i++) {
        control.runAll();
        data.runAll();
      }
      if (passed < ms) {
        control.advance(10);
        data.advance(10);
      }
    }
  }

  private BrokerLifecycle newLifecycle(String clusterId) {
    return newLifecycle(clusterId, new Uuid(1, 1));
  }

  private BrokerLifecycle newLifecycle(String clusterId, Uuid incarnationId) {
    Dialer nobody = (host, port, timeoutMs, attempt) -> attempt.onUnreachable("no network");
    ControllerCalls calls = new ControllerCalls(controller, control, data);
    return new BrokerLifecycle(
        new BrokerIncarnation(
            ID,
            incarnationId,
            List.of(new BrokerIncarnation.Listener("PLAINTEXT", "localhost", 9092, (short) 0)),
            Optional.empty(),
            List.of(new Uuid(7, 6 + incarnationId.getLeastSignificantBits()))),
        new LifecycleConfig(clusterId, ownSessionMs, 2_000, 60_000, "PLAINTEXT", false),
        new RoutedChannel(known, calls, nobody, data, "broker"),
        known,
        lease,
        view,
        data,
        new BrokerLifecycle.Owner() {
          @Override
          public void onRegistered() {
            told.add("registered");
          }

          @Override
          public void onUnfenced() {
            told.add("unfenced");
          }

          @Override
          public void onFailed(Throwable cause) {
            told.add("failed: " + cause.getMessage());
          }
        });
  }

  private void activateLocalController() {
    known.set(new ActiveController(9, 1, true, null));
  }

  private BrokerRegistration registered() {
    return Objects.requireNonNull(view.image().cluster().broker(ID));
  }

  private boolean isHeld() {
    return lease.isHeld(data.clock().monotonicMs());
  }

  private BrokerLifecycle running() {
    activateLocalController();
    BrokerLifecycle life = newLifecycle(CLUSTER);
    life.start();
    advance(200);
    life.onLoaded();
    advance(200);
    return life;
  }

  /** A request that waits for the lease would hide that heartbeats have stopped. */
  @Test
  void anExceptionInARequestedHeartbeatFailsTheShardAndNotTheCaller() {
    BrokerLifecycle life = running();
    life.shardStatus(done -> {
      throw new IllegalStateException("a bug");
    });

    life.sendHeartbeatNow();

    assertThatThrownBy(() -> advance(10)).hasMessage("a bug");
  }

  @Test
  void aBrokerRequestsUnfencingOnlyWhenItsLogsAreOpen() {
    activateLocalController();
    BrokerLifecycle life = newLifecycle(CLUSTER);
    life.start();
    advance(5_000);
    assertThat(told).containsExactly("registered");
    assertThat(registered().fenced()).isTrue();
    assertThat(isHeld()).isFalse();

    life.onLoaded();
    advance(100);

    assertThat(told).containsExactly("registered", "unfenced");
    assertThat(registered().fenced()).isFalse();
    assertThat(registered().epoch()).isEqualTo(life.brokerEpoch());
    assertThat(isHeld()).isTrue();
  }

  @Test
  void heartbeatsKeepTheLeaseAndTheSession() {
    BrokerLifecycle _ = running();
    for (int i = 0; i < 30; i++) {
      advance(1_000);
      assertThat(isHeld()).as("after %s s", i).isTrue();
    }
    assertThat(registered().fenced()).isFalse();
  }

  @Test
  void withoutAResponseTheLeaseExpiresBeforeTheSession() {
    assertLeaseExpiresBeforeSession();
    assertThat(registered().fenced()).isFalse();
    activateLocalController();
    advance(200);
    assertThat(isHeld()).isTrue();
  }

  @Test
  void theControllersShorterSessionTimeoutBoundsTheLease() {
    ownSessionMs = 60_000;
    assertLeaseExpiresBeforeSession();
  }

  private void assertLeaseExpiresBeforeSession() {
    BrokerLifecycle _ = running();
    known.set(ActiveController.NONE);
    advance(5_000);
    assertThat(isHeld()).isTrue();
    advance(3_000);
    assertThat(isHeld()).isFalse();
  }

  @Test
  void aBrokerThatTheControllerDoesNotKnowRegistersAgain() {
    BrokerLifecycle life = running();
    long before = life.brokerEpoch();
    controller.unregisterBroker(
        ID,
        Reply.of(
            gone -> {},
            cause -> {
              throw new AssertionError(cause);
            }));
    advance(2_500);

    assertThat(life.brokerEpoch()).isGreaterThan(before);
    assertThat(registered().epoch()).isEqualTo(life.brokerEpoch());
    assertThat(registered().fenced()).isFalse();
    assertThat(isHeld()).isTrue();
    assertThat(told).containsExactly("registered", "unfenced");
  }

  @Test
  void startupWithoutAControllerTimesOutAndNamesTheRemedy() {
    BrokerLifecycle life = newLifecycle(CLUSTER);
    life.start();
    advance(59_000);
    assertThat(told).isEmpty();
    advance(2_000);
    assertThat(told)
        .singleElement()
        .asString()
        .contains("initial.broker.registration.timeout.ms", "controller is unreachable");
  }

  @Test
  void aBrokerOfAnotherClusterIsRejectedAtOnce() {
    activateLocalController();
    BrokerLifecycle life = newLifecycle("another");
    life.start();
    advance(100);
    assertThat(told).singleElement().asString().contains("INCONSISTENT_CLUSTER_ID");
  }

  @Test
  void aSecondProcessWithTheSameIdGetsAnErrorWithTheRemedy() {
    BrokerLifecycle first = running();
    told.clear();
    BrokerLifecycle second = newLifecycle(CLUSTER, new Uuid(2, 2));
    second.start();
    advance(61_000);
    assertThat(told)
        .singleElement()
        .asString()
        .contains("is, or recently was, broker 4 of this cluster", "node.id");
    assertThat(registered().incarnationId()).isEqualTo(new Uuid(1, 1));
    assertThat(first.brokerEpoch()).isEqualTo(registered().epoch());
  }

  @Test
  void shutdownWaitsForTheControllersApprovalAndEndsTheLease() {
    BrokerLifecycle life = running();
    life.startControlledShutdown(() -> told.add("gone"));
    assertThat(told).doesNotContain("gone");
    advance(1_000);
    assertThat(told).endsWith("gone");
    assertThat(registered().fenced()).isTrue();
    assertThat(isHeld()).isFalse();
  }

  @Test
  void shutdownWithoutAControllerDoesNotWaitLong() {
    BrokerLifecycle life = running();
    known.set(ActiveController.NONE);
    life.startControlledShutdown(() -> told.add("gone"));
    advance(2_000);
    assertThat(told).doesNotContain("gone");
    advance(1_500);
    assertThat(told).endsWith("gone");
  }
}
