package dev.tidemark.shard;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.io.IOException;
import java.io.UncheckedIOException;
import java.util.ArrayList;
import java.util.List;
import org.apache.kafka.common.errors.InvalidRequestException;
import org.junit.jupiter.api.Test;

class FailuresTest {
  private final RuntimeException bug = new IllegalStateException("a bug");
  private final IOException diskError = new IOException("a disk error");
  private final List<Throwable> handled = new ArrayList<>();
  private final List<Throwable> reported = new ArrayList<>();

  private static <E extends Throwable> void raise(E failure) throws E {
    throw failure;
  }

  @Test
  void everyExceptionFailsItsOwnerButOnlyABugIsReported() {
    List<RuntimeException> all =
        List.of(bug, new InvalidRequestException("bad"), new UncheckedIOException(diskError));
    for (RuntimeException one : all) {
      BugReports.observe(reported::add, () -> Failures.contain(() -> raise(one), handled::add));
    }
    assertThat(handled).isEqualTo(all);
    assertThat(reported).containsExactly(bug);
  }

  @Test
  void badInputIsNotReported() {
    BugReports.observe(reported::add, () -> Failures.tryRun(() -> raise(bug), handled::add));
    assertThat(handled).containsExactly(bug);
    assertThat(reported).isEmpty();
  }

  @Test
  void aStackOverflowIsTheOnlyErrorThatIsContained() {
    assertThat(Failures.contain(() -> raise(new StackOverflowError()), handled::add)).isFalse();
    assertThatThrownBy(() -> Failures.contain(() -> raise(new OutOfMemoryError()), handled::add))
        .isInstanceOf(OutOfMemoryError.class);
    assertThat(handled).hasSize(1);
  }

  @Test
  void aChangeFailsItsOwnerOnlyForAnUncheckedException() {
    assertThatThrownBy(() -> Failures.change(() -> raise(bug), handled::add)).isSameAs(bug);
    assertThatThrownBy(() -> Failures.change(() -> raise(diskError), handled::add))
        .isSameAs(diskError);
    assertThat(handled).containsExactly(bug);
  }

  @Test
  void aFailedUndoDoesNotHideTheFirstException() {
    assertThatThrownBy(() -> Failures.runOrUndo(() -> raise(bug), () -> raise(diskError)))
        .isSameAs(bug)
        .hasSuppressedException(diskError);
  }

  @Test
  void noListenerIsSkippedAndNoExceptionIsLost() {
    RuntimeException last = new IllegalArgumentException("another bug");
    assertThatThrownBy(() -> Failures.notifyEach(List.of(bug, bug, last), ShardCalls::rethrow))
        .isSameAs(bug)
        .hasSuppressedException(last);
  }

  @Test
  void anEscalatedExceptionEndsItsOwnEvent() {
    List<Runnable> events = new ArrayList<>();
    Failures.escalate(() -> raise(bug), events::add);
    assertThatThrownBy(events.get(0)::run).isSameAs(bug);
  }
}
