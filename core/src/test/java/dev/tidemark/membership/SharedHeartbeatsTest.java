package dev.tidemark.membership;

import static org.assertj.core.api.Assertions.assertThat;

import dev.tidemark.config.LifecycleConfig;
import dev.tidemark.controller.Controller;
import dev.tidemark.controller.ControllerCalls;
import dev.tidemark.controller.FakeMetadataLog;
import dev.tidemark.controller.broker.BrokerIncarnation;
import dev.tidemark.controller.config.ControllerConfig;
import dev.tidemark.controller.liveness.BrokerProbe;
import dev.tidemark.env.Dialer;
import dev.tidemark.metadata.BrokerControlConfig;
import dev.tidemark.metadata.MetadataView;
import dev.tidemark.virtual.FakeShard;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalInt;
import org.apache.kafka.common.Uuid;
import org.junit.jupiter.api.Test;

/** The lifecycles of several brokers under one controller, on fake shards. */
class SharedHeartbeatsTest {
  private static final String CLUSTER = "the-cluster";
  private static final int STEP_MS = 10;
  private static final int MINUTE_MS = 60_000;

  private final FakeShard data = new FakeShard();
  private final FakeShard control = new FakeShard();
  private final MetadataView view = new MetadataView();
  private final KnownController known = new KnownController();
  private final FakeMetadataLog log = new FakeMetadataLog();
  private final List<BrokerLifecycle> lives = new ArrayList<>();
  private final List<LeaderLease> leases = new ArrayList<>();

  /** Starts brokers 1 to {@code brokers}, with staggered heartbeats. */
  private void run(int brokers, int intervalMs, int sessionMs) throws IOException {
    Controller controller =
        new Controller(
            log,
            view,
            control,
            data,
            new ControllerConfig(9, 1, OptionalInt.empty(), true, Map.of()),
            new BrokerControlConfig(CLUSTER, sessionMs, sessionMs, true, true, 300_000, false),
            BrokerProbe.none());
    controller.start();
    step();
    known.set(new ActiveController(9, 1, true, null));
    ControllerCalls calls = new ControllerCalls(controller, control, data);
    for (int id = 1; id <= brokers; id++) {
      lives.add(
          newLifecycle(
              id,
              calls,
              new LifecycleConfig(CLUSTER, sessionMs, intervalMs, 60_000, "PLAINTEXT", false)));
    }
    for (BrokerLifecycle life : lives) {
      advance(intervalMs / (brokers - 1) + 50);
      life.onLoaded();
    }
    advance(300);
  }

  private BrokerLifecycle newLifecycle(int id, ControllerCalls calls, LifecycleConfig settings) {
    Dialer nobody = (host, port, timeoutMs, attempt) -> attempt.onUnreachable("no network");
    LeaderLease lease = LeaderLease.needed(data.clock(), settings.sessionTimeoutMs());
    leases.add(lease);
    BrokerLifecycle life =
        new BrokerLifecycle(
            new BrokerIncarnation(
                id,
                new Uuid(id, 1),
                List.of(new BrokerIncarnation.Listener("PLAINTEXT", "localhost", 9092, (short) 0)),
                Optional.empty(),
                List.of(new Uuid(7, 10 + id))),
            settings,
            new RoutedChannel(known, calls, nobody, data, "broker"),
            known,
            lease,
            view,
            data,
            new BrokerLifecycle.Owner() {
              @Override
              public void onRegistered() {}

              @Override
              public void onUnfenced() {}

              @Override
              public void onFailed(Throwable cause) {
                throw new AssertionError(cause);
              }
            });
    life.start();
    return life;
  }

  private void step() {
    for (int i = 0; i < 5; i++) {
      control.runAll();
      data.runAll();
    }
  }

  private void advance(long ms) {
    for (long passed = 0; passed < ms; passed += STEP_MS) {
      control.advance(STEP_MS);
      data.advance(STEP_MS);
      step();
    }
  }

  /**
   * Advances one minute, in which all leases must hold, and returns the number of records appended.
   */
  private long recordsInAMinute() {
    long before = log.state().logEndOffset();
    for (int passed = 0; passed < MINUTE_MS; passed += STEP_MS) {
      advance(STEP_MS);
      assertThat(leases)
          .as("after %d ms", passed)
          .allMatch(one -> one.isHeld(data.clock().monotonicMs()));
    }
    return log.state().logEndOffset() - before;
  }

  /**
   * Expects a record every one or two intervals, and up to four more before the heartbeats align.
   */
  private void assertSettles(long intervalsAMinute) {
    long settling = recordsInAMinute();

    assertThat(recordsInAMinute()).isBetween(intervalsAMinute / 2, intervalsAMinute);
    assertThat(settling).isLessThanOrEqualTo(intervalsAMinute + 4);
  }

  @Test
  void staggeredHeartbeatsSoonAlign() throws IOException {
    run(4, 2_000, 9_000);
    assertSettles(30);
  }

  @Test
  void staggeredHeartbeatsAlignWithShortIntervalsToo() throws IOException {
    run(3, 500, 2_500);
    assertSettles(120);
  }

  /** Half a lease is shorter than an interval, so no broker waits for others. */
  @Test
  void aShortSessionIsNeverRiskedForOthers() throws IOException {
    run(3, 2_000, 3_000);

    assertThat(recordsInAMinute()).isPositive();
  }

  @Test
  void frequentHeartbeatsOfOneBrokerDelayNoOtherByMoreThanTwoIntervals() throws IOException {
    run(2, 2_000, 9_000);
    BrokerLifecycle hasty = lives.get(0);
    for (int passed = 0; passed < MINUTE_MS; passed += 100) {
      hasty.sendHeartbeatNow();
      advance(100);
      assertThat(leases).allMatch(one -> one.isHeld(data.clock().monotonicMs() + 3_500));
    }
  }

  @Test
  void aControlledShutdownIsNotDelayed() throws IOException {
    run(3, 2_000, 9_000);
    advance(10_000);
    List<String> told = new ArrayList<>();
    lives.get(2).startControlledShutdown(() -> told.add("gone"));
    advance(2_200); // the other brokers acknowledge within an interval

    assertThat(told).containsExactly("gone");
  }
}
