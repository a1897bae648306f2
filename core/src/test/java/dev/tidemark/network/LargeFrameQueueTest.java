package dev.tidemark.network;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.tidemark.env.Background;
import dev.tidemark.env.Reply;
import dev.tidemark.virtual.FakeShard;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Test;

class LargeFrameQueueTest {
  private static final Background REJECTING =
      new Background() {
        @Override
        public <T> void run(String queue, Work<T> work, Reply<T> reply) {
          throw new IllegalStateException("rejected");
        }
      };

  private final FakeShard shard = new FakeShard();
  private final LargeFrameQueue queue = new LargeFrameQueue("parse");
  private final List<String> completed = new ArrayList<>();

  private void add(String name, Background background) {
    var _ =
        queue.add(
            ByteBuffer.allocate(0), background, Reply.whenDone(failure -> completed.add(name)));
  }

  @Test
  void aFrameThatCannotStartFailsItsCallerOnly() {
    assertThatThrownBy(() -> add("first", REJECTING)).hasMessage("rejected");
    add("second", shard);
    shard.runAll();

    assertThat(completed).containsExactly("second");
  }

  @Test
  void aWaitingFrameThatCannotStartIsCompletedLikeTheOthers() {
    add("first", shard);
    add("second", REJECTING);
    add("third", shard);
    shard.runAll();

    assertThat(completed).containsExactlyInAnyOrder("first", "second", "third");
  }
}
