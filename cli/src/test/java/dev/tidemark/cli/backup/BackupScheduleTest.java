package dev.tidemark.cli.backup;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.tidemark.cli.CommandUnderTest;
import dev.tidemark.cli.common.CommandException;
import dev.tidemark.cli.common.ExitCodes;
import java.io.InputStream;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import org.apache.kafka.common.KafkaException;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** When {@code --every} runs a backup, in virtual time. */
class BackupScheduleTest implements BackupSchedule.Timer {
  private static final BackupSchedule.Job FAILS =
      minAgeMs -> {
        throw CommandException.failed("the cluster is down");
      };

  private final List<Long> startSeconds = new ArrayList<>();
  private final List<Long> minAgeSeconds = new ArrayList<>();
  private final List<Exception> failures = new ArrayList<>();
  private long nowMs;

  @Override
  public long nowMs() {
    return nowMs;
  }

  @Override
  public void sleep(long durationMs) {
    nowMs += durationMs;
  }

  private BackupSchedule.Job takes(long seconds) {
    return minAgeMs -> {
      nowMs += seconds * 1000;
      return 0;
    };
  }

  private void run(Duration interval, List<BackupSchedule.Job> jobs) {
    var left = jobs.iterator();
    BackupSchedule.Job next =
        minAgeMs -> {
          startSeconds.add(nowMs / 1000);
          minAgeSeconds.add(minAgeMs / 1000);
          if (!left.hasNext()) {
            throw new InterruptedException();
          }
          return left.next().run(minAgeMs);
        };
    assertThatThrownBy(() -> new BackupSchedule(interval, this, failures::add).run(next))
        .isInstanceOf(InterruptedException.class);
  }

  @Test
  void runsStartAtTheIntervalAndALongOneIsFollowedByNoBurst() {
    run(Duration.ofMinutes(1), List.of(takes(5), takes(500), takes(1), takes(1)));

    assertThat(startSeconds).containsExactly(0L, 60L, 560L, 620L, 680L);
  }

  @Test
  void aStartAndARetryWaitUntilTheNewestGenerationIsOldEnough() {
    run(Duration.ofHours(1), List.of(minAgeMs -> 100_000, FAILS, minAgeMs -> 3_590_000));

    assertThat(startSeconds).containsExactly(0L, 100L, 110L, 3_700L);
    assertThat(minAgeSeconds).containsExactly(3_600L, 0L, 3_600L, 0L);
  }

  @Test
  void aWeeklyBackupIsRetriedWithBackoffWhichASuccessResets() {
    List<BackupSchedule.Job> jobs = new ArrayList<>(Collections.nCopies(8, FAILS));
    jobs.addAll(List.of(takes(0), FAILS));

    run(Duration.ofDays(7), jobs);

    assertThat(startSeconds)
        .containsExactly(0L, 10L, 30L, 70L, 150L, 310L, 630L, 1_230L, 1_830L, 606_630L, 606_640L);
    assertThat(failures).hasSize(9);
  }

  @Test
  void aRetryWaitsAtMostTheIntervalAlsoAfterAnUnexpectedFailure() {
    BackupSchedule.Job breaks =
        minAgeMs -> {
          throw new KafkaException("the trust store is gone");
        };

    run(Duration.ofSeconds(15), List.of(breaks, FAILS, breaks));

    assertThat(startSeconds).containsExactly(0L, 10L, 25L, 40L);
  }

  @Test
  void anInterruptThatSurfacesAsAFailureEndsTheSchedule() {
    BackupSchedule.Job interrupted =
        minAgeMs -> {
          Thread.currentThread().interrupt();
          return FAILS.run(minAgeMs);
        };

    run(Duration.ofMinutes(1), List.of(interrupted, takes(1)));

    assertThat(startSeconds).hasSize(1);
    assertThat(failures).isEmpty();
  }

  @Test
  void aUsageErrorOfARunIsNotRetried() {
    CommandException usage = CommandException.usage("no such kind of target");
    var schedule = new BackupSchedule(Duration.ofMinutes(1), this, failures::add);

    assertThatThrownBy(() ->
            schedule.run(minAgeMs -> {
              throw usage;
            }))
        .isSameAs(usage);
  }

  @ParameterizedTest
  @CsvSource({
    "--to d --every 0, --every must be at least 1s",
    "--to d --every 1h --max-age 1h, --max-age must be longer",
    "--to d --max-age 0, --max-age must be longer",
    "--to d --every 1h --keep 0, --keep must be at least 1",
    "--to d --every 1h -b localhost:port, localhost:port",
    "--to d --every 1h --config server.properties, --every is for a running cluster",
    "--to s3:// --every 1h, s3://BUCKET/PREFIX",
    "--to d --every 1h --s3-region r, is for a bucket",
    "--verify d --every 1h, need --to"
  })
  void aUsageErrorEndsTheCommandAtOnce(String options, String message) {
    CommandUnderTest.run(InputStream.nullInputStream(), ("backup " + options).split(" "))
        .requireRejected(ExitCodes.USAGE, message);
  }

  @ParameterizedTest
  @CsvSource({"PT1M, PT5S, PT11M", "PT1M, PT30M, PT71M", "PT1H, PT5S, PT2H", "P7D, PT3H, P8DT6H"})
  void theLimitFollowsTheIntervalAndTheRun(Duration every, Duration run, Duration limit) {
    ScheduleOptions options = new ScheduleOptions();
    assertThat(options.maxAgeAfter(run)).as("a single run keeps the limit").isEmpty();
    options.every = every;

    assertThat(options.maxAgeAfter(run)).contains(limit);
  }
}
