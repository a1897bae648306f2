package dev.tidemark.controller;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.tidemark.controller.liveness.RecentRemovals;
import dev.tidemark.controller.loop.DecisionLoop;
import dev.tidemark.quorum.Leadership;
import dev.tidemark.quorum.MetadataBatch;
import dev.tidemark.quorum.MetadataLog;
import dev.tidemark.virtual.VirtualClock;
import java.io.IOException;
import java.lang.reflect.InvocationHandler;
import java.lang.reflect.Proxy;
import java.util.stream.Stream;
import org.apache.kafka.common.Uuid;
import org.apache.kafka.common.metadata.BrokerRegistrationChangeRecord;
import org.apache.kafka.common.metadata.TopicRecord;
import org.apache.kafka.common.protocol.ApiMessage;
import org.apache.kafka.server.common.ApiMessageAndVersion;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

/** A batch of the startup replay throws, and events run on until the process has stopped. */
class FailedReplayTest {
  private MetadataLog.Listener fromLog;
  private DecisionLoop loop;

  private static <T> T stub(Class<T> type, InvocationHandler handler) {
    return type.cast(Proxy.newProxyInstance(type.getClassLoader(), new Class<?>[] {type}, handler));
  }

  private static MetadataBatch batch(long offset, ApiMessage... records) {
    var all = Stream.of(records).map(one -> new ApiMessageAndVersion(one, (short) 0)).toList();
    return new MetadataBatch(offset, offset + records.length - 1, 1, 0, all);
  }

  private static TopicRecord topic(String name) {
    return new TopicRecord().setName(name).setTopicId(new Uuid(5, name.hashCode()));
  }

  @BeforeEach
  void failWithinABatch() throws IOException {
    MetadataLog log =
        stub(
            MetadataLog.class,
            (proxy, method, arguments) -> {
              if (method.getName().equals("start")) {
                fromLog = (MetadataLog.Listener) arguments[0];
              }
              return false;
            });
    loop =
        new DecisionLoop(
            log,
            new RecentRemovals(ControlledCluster.DEFAULTS, new VirtualClock(0)),
            new VirtualClock(0),
            stub(DecisionLoop.Listener.class, (proxy, method, arguments) -> null));
    loop.start();
    fromLog.onCommit(batch(0, topic("a")));
    var ofUnknownBroker = new BrokerRegistrationChangeRecord().setBrokerId(9);
    assertThatThrownBy(() -> fromLog.onCommit(batch(1, topic("half"), ofUnknownBroker)));
  }

  @Test
  void theHalfAppliedBatchIsNotPublished() {
    assertThatThrownBy(loop::endReplay).hasMessageContaining("restart");

    assertThat(loop.image().topics().topicsByName()).isEmpty();
  }

  @Test
  void noLaterBatchIsApplied() {
    assertThatThrownBy(() -> fromLog.onCommit(batch(3, topic("b"))))
        .hasMessageContaining("restart");
  }

  @Test
  void theNodeDoesNotBecomeTheActiveController() {
    assertThatThrownBy(() -> fromLog.onLeaderChange(new Leadership(1, 2, true)))
        .hasMessageContaining("restart");

    assertThat(loop.isActive()).isFalse();
  }
}
