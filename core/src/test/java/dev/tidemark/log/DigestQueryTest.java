package dev.tidemark.log;

import static org.assertj.core.api.Assertions.assertThat;

import dev.tidemark.log.DigestQuery.Kind;
import java.util.List;
import org.junit.jupiter.api.Test;

class DigestQueryTest {
  @Test
  void equalityCoversEveryComponent() {
    DigestQuery query = DigestQuery.ofBatches(0, 5, 9);
    DigestQuery same = new DigestQuery(Kind.BATCHES, 0, 5, 9, 1, 0);
    List<DigestQuery> others =
        List.of(
            new DigestQuery(Kind.RECORDS, 0, 5, 9, 1, 0),
            new DigestQuery(Kind.BATCHES, 1, 5, 9, 1, 0),
            new DigestQuery(Kind.BATCHES, 0, 6, 9, 1, 0),
            new DigestQuery(Kind.BATCHES, 0, 5, 8, 1, 0),
            new DigestQuery(Kind.BATCHES, 0, 5, 9, 2, 0),
            new DigestQuery(Kind.BATCHES, 0, 5, 9, 1, 1));

    assertThat(query).isEqualTo(same).hasSameHashCodeAs(same);
    assertThat(others).doesNotContain(query).hasSameSizeAs(DigestQuery.class.getRecordComponents());
  }
}
