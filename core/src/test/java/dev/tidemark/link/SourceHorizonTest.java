package dev.tidemark.link;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.function.LongConsumer;
import org.junit.jupiter.api.Test;

class SourceHorizonTest {
  @Test
  void theHorizonIsTheFirstReadPointThatWasRequestedAfterTheLastCopy() {
    SourceHorizon horizon = new SourceHorizon();
    LongConsumer delayed = horizon.onPointRequested();
    horizon.forget();
    delayed.accept(5);
    horizon.onPointRequested().accept(-1);
    assertThat(horizon.offset()).isEqualTo(Long.MAX_VALUE);

    horizon.onPointRequested().accept(7);
    horizon.onPointRequested().accept(9);

    assertThat(horizon.offset()).isEqualTo(7);
  }
}
