package dev.tidemark.controller.liveness;

import static org.assertj.core.api.Assertions.assertThat;

import dev.tidemark.protocol.field.PrivateField;
import dev.tidemark.virtual.FakeShard;
import org.apache.kafka.common.message.BrokerHeartbeatRequestData;
import org.apache.kafka.common.message.BrokerHeartbeatResponseData;
import org.junit.jupiter.api.Test;

class BrokerClocksTest {
  private static final long WEEK_MS = 7 * 86_400_000L;

  private final FakeShard shard = new FakeShard();
  private final BrokerClocks clocks = new BrokerClocks(3, shard.clock());

  @Test
  void aSilentBrokersClockDoesNotHelpAnotherToAMajority() {
    heartbeat(1, WEEK_MS);
    shard.advance(10_000);

    heartbeat(2, WEEK_MS);

    assertThat(medianAheadMs()).isZero();
  }

  @Test
  void aSilentBrokersClockStillHoldsTheControllersBack() {
    heartbeat(1, -WEEK_MS);

    shard.advance(10_000);

    assertThat(medianAheadMs()).isEqualTo(-WEEK_MS);
  }

  @Test
  void aClockThatWasJustCorrectedDoesNotHelpAnotherToAMajority() {
    for (int i = 0; i < 4; i++) {
      heartbeat(1, 0);
      heartbeat(2, WEEK_MS);
      assertThat(medianAheadMs()).isZero();
      shard.advance(500);
    }

    heartbeat(1, WEEK_MS);
    assertThat(medianAheadMs()).isZero();

    heartbeat(2, WEEK_MS); // was in flight during the correction
    assertThat(medianAheadMs()).isZero();
  }

  @Test
  void clocksThatAreAheadAtTheSameTimeRaiseTheMedian() {
    heartbeat(1, 0);
    heartbeat(2, 0);
    for (int i = 0; i < 3; i++) {
      shard.advance(500);
      heartbeat(1, WEEK_MS);
      heartbeat(2, WEEK_MS);
    }

    assertThat(medianAheadMs()).isEqualTo(WEEK_MS);
  }

  private void heartbeat(int broker, long aheadMs) {
    var request = new BrokerHeartbeatRequestData().setBrokerId(broker);
    PrivateField.WALL_CLOCK.putLong(request, shard.clock().wallMs() + aheadMs);
    clocks.onHeartbeat(request, shard.clock().monotonicMs());
  }

  private long medianAheadMs() {
    var response = new BrokerHeartbeatResponseData();
    clocks.addMedianTo(response);
    return PrivateField.WALL_CLOCK.longIn(response, 0) - shard.clock().wallMs();
  }
}
