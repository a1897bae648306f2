package dev.tidemark.cli.backup.store;

import static org.assertj.core.api.Assertions.assertThat;

import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Random;
import org.junit.jupiter.api.Test;

/** Which generations stay, when the history is pruned after each run. */
class HistoryTest {
  private static final Duration DAY = Duration.ofDays(1);
  private static final Duration MINUTE = Duration.ofMinutes(1);

  private final List<History.Summary> intact = new ArrayList<>();
  private final List<Integer> numbers = new ArrayList<>();
  private HistoryPolicy policy = new HistoryPolicy(3, 0, 0, 0L);
  private Instant now = Instant.parse("2027-01-03T23:00:00Z"); // a Sunday
  private int last;

  private void run(int times, Duration interval, boolean isComplete, boolean hasCut) {
    for (int i = 0; i < times; i++) {
      now = now.plus(interval);
      numbers.add(++last);
      intact.add(0, new History.Summary(last, now.toEpochMilli(), isComplete, hasCut, 1));
      List<Integer> expired = History.expired(policy, numbers, intact);
      numbers.removeAll(expired);
      intact.removeIf(one -> expired.contains(one.number()));
    }
  }

  @Test
  void retriesDuringAnOutagePushOutOnlyEachOther() {
    run(5, DAY, true, true);
    run(20, MINUTE, false, true);
    assertThat(numbers).containsExactly(3, 4, 5, 23, 24, 25);

    run(3, DAY, true, true);
    assertThat(numbers).containsExactly(26, 27, 28);
  }

  @Test
  void aRunThatFailsShortensNoHistory() {
    run(3, DAY, true, true);
    policy = new HistoryPolicy(1, 0, 0, 0L);
    run(1, DAY, false, true);
    assertThat(numbers).containsExactly(1, 2, 3, 4);
  }

  @Test
  void theLastInstantStaysForThirtyDays() {
    run(2, DAY, true, true);
    run(30, DAY, true, false);
    assertThat(numbers).containsExactly(2, 30, 31, 32);

    run(1, DAY, true, false);
    assertThat(numbers).containsExactly(31, 32, 33);
  }

  @Test
  void theLastGenerationOfEachDayAndWeekStays() {
    policy = new HistoryPolicy(2, 3, 3, 0L);
    run(24 * 24, Duration.ofHours(1), true, true);

    assertThat(intact.stream().map(one -> Generation.time(one.timeMs())))
        .containsExactly(
            "2027-01-27T23:00:00Z",
            "2027-01-27T22:00:00Z",
            "2027-01-26T23:00:00Z",
            "2027-01-25T23:00:00Z",
            "2027-01-24T23:00:00Z",
            "2027-01-17T23:00:00Z");
  }

  @Test
  void aDayKeepsItsBestGenerationAndDaysWithoutOneDoNotCount() {
    policy = new HistoryPolicy(1, 2, 0, 0L);
    run(1, Duration.ofHours(2), true, true);
    run(1, MINUTE, true, false);
    run(1, MINUTE, false, true);
    run(1, DAY.multipliedBy(100), true, true);
    assertThat(numbers).containsExactly(1, 4);
  }

  @Test
  void aDamagedGenerationCountsForNothingAndGoesInItsTurn() {
    run(3, DAY, true, true);
    intact.remove(0);
    run(2, DAY, true, true);
    assertThat(numbers).containsExactly(2, 3, 4, 5);

    run(1, DAY, true, true);
    assertThat(numbers).containsExactly(4, 5, 6);
  }

  @Test
  void anyHistoryIsBoundedAndHasItsNewestAndItsLastCompleteGeneration() {
    policy = new HistoryPolicy(1, 2, 2, 0L);
    Random random = new Random(1);
    run(1, DAY, true, true);
    int lastComplete = last;
    for (int i = 0; i < 2_000; i++) {
      boolean isComplete = random.nextInt(4) == 0;
      run(1, Duration.ofHours(random.nextInt(60) - 10), isComplete, random.nextBoolean());
      lastComplete = isComplete ? last : lastComplete;
      assertThat(numbers).contains(last, lastComplete).hasSizeLessThanOrEqualTo(2 * 5 + 1);
    }
  }

  @Test
  void aWipeKeepsTheLastWholeGenerationEvenIfALaterRunReadSomeOfItsTopics() {
    List<History.Summary> intact =
        List.of(
            new History.Summary(12, 12, true, true, 0),
            new History.Summary(11, 11, false, true, 3),
            new History.Summary(10, 10, true, true, 3),
            new History.Summary(9, 9, true, true, 3));

    assertThat(History.beforeTotalLoss(List.of(10, 11, 11), 0, intact)).containsExactly(10);
    assertThat(History.beforeTotalLoss(List.of(9, 10, 11), 2, intact))
        .as("short-lived topics")
        .isEmpty();
  }
}
