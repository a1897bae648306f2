package dev.tidemark.controller.liveness;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Test;

class HeartbeatAcksTest {
  private final HeartbeatAcks acks = new HeartbeatAcks();
  private final List<String> answered = new ArrayList<>();

  private void await(String name) {
    acks.await(
        new HeartbeatAcks.Waiting() {
          @Override
          public void respond() {
            answered.add(name);
          }

          @Override
          public void abort() {
            answered.add(name + " given up");
          }
        });
  }

  @Test
  void only_a_later_append_acknowledges_a_heartbeat() {
    acks.onAppend();
    await("late");
    acks.onCommitted();
    assertThat(answered).isEmpty();

    acks.onAppend();
    acks.onCommitted();
    assertThat(answered).containsExactly("late");
  }

  @Test
  void after_a_failed_append_the_next_one_acknowledges_the_heartbeats_in_order() {
    await("one");
    acks.onAppend();
    await("two");
    acks.onFailed();
    assertThat(acks.needsRecord()).isTrue();

    acks.onAppend();
    acks.onCommitted();
    assertThat(answered).containsExactly("one", "two");
    assertThat(acks.needsRecord()).isFalse();
  }

  @Test
  void a_controller_that_resigns_acknowledges_no_heartbeat() {
    await("one");
    acks.onAppend();
    await("two");

    acks.onResigned();

    assertThat(answered).containsExactly("one given up", "two given up");
    acks.onCommitted();
    assertThat(answered).hasSize(2);
  }
}
