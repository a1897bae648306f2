package dev.tidemark.cli.losttail;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.tidemark.cli.common.CommandException;
import dev.tidemark.protocol.batch.StoredRecords.Stored;
import java.util.List;
import org.junit.jupiter.api.Test;

class ReplaySelectionTest {
  private static final long RESENT = 5;
  private static final List<Stored> TAIL =
      List.of(
          record(4, false, false),
          record(RESENT, false, false),
          record(6, false, true),
          record(7, true, true),
          record(8, false, false));

  private static Stored record(long offset, boolean control, boolean transactional) {
    return new Stored(offset, 0, 0, null, null, List.of(), control, transactional, null);
  }

  private static List<Long> written(ReplaySelection selection, boolean withTransactional)
      throws CommandException {
    return selection
        .choose(TAIL, record -> record.offset() == RESENT ? 40L : null, withTransactional)
        .stream()
        .filter(choice -> choice.skipReason() == null)
        .map(choice -> choice.record().offset())
        .toList();
  }

  @Test
  void markersResentRecordsAndTransactionsAreSkipped() throws CommandException {
    assertThat(written(ReplaySelection.ALL, false)).containsExactly(4L, 8L);
    assertThat(written(ReplaySelection.ALL, true)).containsExactly(4L, 6L, 8L);
  }

  @Test
  void chosenRecordsAreWrittenOnceAndInOrder() throws CommandException {
    assertThat(written(ReplaySelection.parse("8,4-5,4"), false)).containsExactly(4L, 8L);
  }

  @Test
  void anOffsetOutsideTheTailIsRejected() {
    assertThatThrownBy(() -> written(ReplaySelection.parse("4,9"), false))
        .hasMessageContaining("no record at offset 9");
  }
}
