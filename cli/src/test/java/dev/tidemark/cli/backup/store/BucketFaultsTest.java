package dev.tidemark.cli.backup.store;

import static dev.tidemark.cli.backup.store.SmallBackups.keep;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.tidemark.cli.common.CommandException;
import dev.tidemark.env.ObjectStore;
import dev.tidemark.testing.Await;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.concurrent.atomic.AtomicInteger;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Runs that are killed, stall or meet each other harm no generation in a bucket. */
class BucketFaultsTest {
  @TempDir Path spool;
  private MemoryBucket bucket;

  /** Each run replaces the objects of the one before, which gives pruning most to delete. */
  @BeforeEach
  void startWithTwoGenerations() throws Exception {
    bucket = new MemoryBucket(spool);
    backUp(bucket.client());
    backUp(bucket.client());
  }

  private static void backUp(Bucket client) throws IOException, CommandException {
    try (BackupDirectory target = BackupDirectory.forWriting(client, keep(2))) {
      SmallBackups.run(target, 10);
    }
  }

  private boolean tryBackUp(MemoryBucket.Hook hook) {
    try {
      backUp(bucket.client(MemoryBucket.EXPIRY, hook));
      return true;
    } catch (IOException | CommandException e) {
      return false;
    }
  }

  private List<Integer> requireIntact() throws Exception {
    bucket.expireLocks();
    return SmallBackups.requireIntact(BackupDirectory.forReading(bucket.client()));
  }

  private void requireNextRunCleansUp() throws Exception {
    backUp(bucket.client());
    assertThat(requireIntact()).hasSize(2);
    assertThat(bucket.objects).as("two generations, their chunks and the index").hasSize(7);
  }

  @Test
  void aRunThatIsKilledAtAnyRequestHarmsNothing() throws Exception {
    Set<List<Integer>> outcomes = new HashSet<>();
    AtomicInteger left = new AtomicInteger(-1);
    for (int requests = 0; left.get() < 0; requests++) {
      startWithTwoGenerations();
      left.set(requests);
      tryBackUp(request -> {
        if (left.getAndDecrement() <= 0) {
          throw new IOException("killed");
        }
      });
      outcomes.add(requireIntact());
      requireNextRunCleansUp();
    }
    assertThat(outcomes).containsOnly(List.of(2, 1), List.of(3, 2, 1), List.of(3, 2));
  }

  /** The other runs overtake it by one generation, or also delete the one that it would add. */
  @ParameterizedTest
  @ValueSource(ints = {1, 4})
  void aRunThatFreezesAtAnyRequestAndWakesAfterOthersHarmsNothing(int others) throws Exception {
    Set<Boolean> outcomes = new HashSet<>();
    List<Integer> ofOthers = new ArrayList<>(List.of(0));
    for (int requests = 0; !ofOthers.isEmpty(); requests++) {
      startWithTwoGenerations();
      ofOthers.clear();
      AtomicInteger left = new AtomicInteger(requests);
      outcomes.add(
          tryBackUp(request -> {
            synchronized (left) {
              if (left.getAndDecrement() == 0) {
                ofOthers.addAll(overtake(others));
              }
            }
          }));
      List<Integer> after = requireIntact();
      assertThat(ofOthers.stream().limit(1)).as("after %d requests", requests).isSubsetOf(after);
      requireNextRunCleansUp();
    }
    assertThat(outcomes).containsOnly(true, false);
  }

  private List<Integer> overtake(int runs) {
    try {
      bucket.expireLocks();
      for (int i = 0; i < runs; i++) {
        backUp(bucket.client());
      }
      return requireIntact();
    } catch (Exception e) {
      throw new AssertionError(e);
    }
  }

  @Test
  void aRunThatWakesAndCommitsFirstMakesItsSuccessorFail() throws Exception {
    try (BackupDirectory frozen = BackupDirectory.forWriting(bucket.client(), keep(1))) {
      bucket.expireLocks();
      try (BackupDirectory successor = BackupDirectory.forWriting(bucket.client(), keep(1))) {
        Generation late = SmallBackups.copy(successor, 20, List.of());
        SmallBackups.run(frozen, 10);
        assertThatThrownBy(() -> successor.commit(late))
            .hasMessageContaining("another backup has added a generation");
      }
    }
    assertThat(requireIntact()).containsExactly(3);
  }

  @Test
  void aLiveBackupKeepsASecondOneOut() throws Exception {
    try (BackupDirectory first = BackupDirectory.forWriting(bucket.client(), keep(2))) {
      String lock = bucket.keys("locks/").get(0);
      Bucket second =
          bucket.client(
              Duration.ofSeconds(1),
              request -> bucket.client().store().put(lock, ObjectStore.Content.of(new byte[1])));
      assertThatThrownBy(() -> backUp(second)).hasMessageContaining("another backup is writing");
      SmallBackups.run(first, 10);
    }
    assertThat(bucket.keys("locks/")).isEmpty();
  }

  @Test
  void aBackupRenewsItsLock() throws Exception {
    Bucket client = bucket.client(Duration.ofMillis(60), request -> {});
    try (BackupDirectory first = BackupDirectory.forWriting(client, keep(2))) {
      String lock = bucket.keys("locks/").get(0);
      long createdMs = bucket.objects.get(lock).modifiedMs();
      Await.until("a renewal", () -> bucket.objects.get(lock).modifiedMs() > createdMs);
      assertThat(first.numbers()).hasSize(2);
    }
    assertThat(bucket.keys("locks/")).isEmpty();
  }

  @Test
  void theNextRunWaitsOutTheLockOfAKilledOne() throws Exception {
    assertThat(tryBackUp(failing("DELETE locks/writer"))).isTrue();
    assertThat(bucket.keys("locks/")).hasSize(1);

    backUp(bucket.client(Duration.ofSeconds(2), request -> bucket.nowMs.addAndGet(200)));

    assertThat(bucket.keys("locks/")).isEmpty();
    assertThat(requireIntact()).containsExactly(4, 3);
  }

  private static MemoryBucket.Hook failing(String start) {
    return request -> {
      if (request.startsWith(start)) {
        throw new IOException("the store fails");
      }
    };
  }

  @Test
  void aReaderPostponesDeletions() throws Exception {
    BackupDirectory reader = BackupDirectory.forReading(bucket.client());
    backUp(bucket.client());
    backUp(bucket.client());

    assertThat(SmallBackups.requireIntact(reader)).containsExactly(2, 1);
    requireNextRunCleansUp();
  }

  @Test
  void aStoreThatTakesNoWritesCanBeRead() throws Exception {
    assertThat(
            SmallBackups.requireIntact(
                BackupDirectory.forReading(bucket.client(MemoryBucket.EXPIRY, failing("PUT ")))))
        .containsExactly(2, 1);
  }

  @Test
  void aFailedUploadAddsNoGeneration() throws Exception {
    assertThat(tryBackUp(failing("PUT data/"))).isFalse();
    assertThat(requireIntact()).containsExactly(2, 1);
  }

  @Test
  void theRunAfterAFailedOneContinuesItsCopy() throws Exception {
    assertThat(tryBackUp(failing("PUT generations/"))).isFalse();

    try (BackupDirectory next = BackupDirectory.forWriting(bucket.client(), keep(2))) {
      ChunkFiles files = next.partition(SmallBackups.TOPIC_ID, 0);
      assertThat(SmallBackups.endOf(files, files.progress())).isEqualTo(3);
    }
    requireNextRunCleansUp();
  }

  @Test
  void damageThatAnUploadMeetsIsReportedToTheNextRun() throws Exception {
    bucket.keys("data/").forEach(key -> bucket.objects.get(key).bytes()[70] ^= 1);

    assertThatThrownBy(() -> backUp(bucket.client())).hasMessageContaining("match its checksums");
    assertThatThrownBy(() -> backUp(bucket.client()))
        .as("the check of sizes, after which a backup copies the partition again")
        .isInstanceOf(DamagedFileException.class)
        .hasMessageContaining("is missing");
  }

  @Test
  void aStoreThatIgnoresConditionsIsRefused() {
    List<String> before = bucket.keys("");
    bucket.ignoresConditions = true;

    assertThatThrownBy(() -> backUp(bucket.client())).hasMessageContaining("ignores If-None-Match");

    assertThat(bucket.keys("")).isEqualTo(before);
  }
}
