package dev.tidemark.network;

import static org.assertj.core.api.Assertions.assertThat;

import dev.tidemark.network.ClientErrorLogLimiter.Kind;
import dev.tidemark.virtual.FakeShard;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Test;

class ClientErrorLogLimiterTest {
  private final FakeShard shard = new FakeShard();
  private final List<Integer> leftOut = new ArrayList<>();
  private final ClientErrorLogLimiter mistakes =
      new ClientErrorLogLimiter(shard.clock(), shard.timers(), (kind, count) -> leftOut.add(count));

  private int loggedCount(Kind kind, int times) {
    int told = 0;
    for (int i = 0; i < times; i++) {
      told += mistakes.shouldLog(kind) ? 1 : 0;
    }
    return told;
  }

  @Test
  void aFloodLogsTheFirstLinesAndThenTheNumberSuppressed() {
    assertThat(loggedCount(Kind.BAD_REQUEST, 1000)).isEqualTo(ClientErrorLogLimiter.MAX_LINES);
    assertThat(leftOut).isEmpty();
    shard.advance(ClientErrorLogLimiter.WINDOW_MS);
    assertThat(leftOut).containsExactly(1000 - ClientErrorLogLimiter.MAX_LINES);
    assertThat(loggedCount(Kind.BAD_REQUEST, 1)).isEqualTo(1);
    shard.advance(ClientErrorLogLimiter.WINDOW_MS);
    assertThat(leftOut).hasSize(1);
  }

  @Test
  void eachKindIsCountedSeparately() {
    assertThat(loggedCount(Kind.BAD_REQUEST, 1000)).isEqualTo(ClientErrorLogLimiter.MAX_LINES);
    assertThat(loggedCount(Kind.CONNECTION_REJECTED, 1)).isEqualTo(1);
  }
}
