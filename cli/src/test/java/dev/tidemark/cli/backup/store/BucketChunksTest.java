package dev.tidemark.cli.backup.store;

import static dev.tidemark.cli.backup.store.SmallBackups.TOPIC_ID;
import static dev.tidemark.cli.backup.store.SmallBackups.batch;
import static dev.tidemark.cli.backup.store.SmallBackups.keep;
import static org.assertj.core.api.Assertions.assertThat;

import dev.tidemark.testing.Await;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CopyOnWriteArrayList;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** What frequent backups cost in a bucket. */
class BucketChunksTest {
  private final List<String> requests = new CopyOnWriteArrayList<>();
  @TempDir Path spool;
  private MemoryBucket bucket;

  @BeforeEach
  void createBucket() {
    bucket = new MemoryBucket(spool);
  }

  private BackupDirectory open(int keep) throws Exception {
    requests.clear();
    return BackupDirectory.forWriting(
        bucket.client(MemoryBucket.EXPIRY, requests::add), keep(keep));
  }

  private Generation run(int keep, int bytes) throws Exception {
    try (BackupDirectory target = open(keep)) {
      return SmallBackups.run(target, bytes);
    }
  }

  @Test
  void theRequestsOfARunDoNotGrowWithTheHistory() throws Exception {
    run(100, 10);
    run(100, 10);
    int second = requests.size();
    for (int i = 0; i < 30; i++) {
      run(100, 10);
    }
    assertThat(requests).hasSize(second);
  }

  @Test
  void manyRunsLeaveFewObjectsAndUploadEachByteOnlyAFewTimes() throws Exception {
    for (int i = 0; i < 30; i++) {
      run(1, 300_000);
    }
    Generation last = run(1, 300_000);

    assertThat(last.topics().get(0).partitions().get(0).chunks()).hasSize(5);
    assertThat(bucket.keys("data/")).hasSize(10);
    assertThat(bucket.uploadedBytes.get()).isLessThan(3 * SavedTopic.bytesOf(last.topics()));
    SmallBackups.requireIntact(BackupDirectory.forReading(bucket.client()));
  }

  @Test
  void aChunkWithExpiredRecordsIsNotCarriedIntoANewObject() throws Exception {
    run(1, 10);
    List<Chunk> earlier = run(1, 10).topics().get(0).partitions().get(0).chunks();
    try (BackupDirectory target = open(1);
        ChunkWriter writer = target.partition(TOPIC_ID, 0).write(earlier, 1)) {
      writer.append(batch(2, 10));
      assertThat(writer.finish()).hasSize(2).startsWith(earlier.get(0));
    }
  }

  @Test
  void passesOverManyPartitionsSendNothingUntilEachHasOneObject() throws Exception {
    try (BackupDirectory target = open(1)) {
      requests.clear();
      List<ChunkWriter> writers = new ArrayList<>();
      for (int index = 0; index < 100; index++) {
        writers.add(target.partition(TOPIC_ID, index).write(List.of(), 0));
      }
      for (int pass = 0; pass < 3; pass++) {
        for (ChunkWriter writer : writers) {
          writer.drop(chunk -> false);
          writer.append(batch(pass, 20_000));
          writer.pause(pass == 2);
        }
      }
      assertThat(requests).isEmpty();
      assertThat(spool).as("what a kill would leave").isEmptyDirectory();

      for (ChunkWriter writer : writers) {
        assertThat(writer.finish()).hasSize(1);
      }
      Await.until("the uploads", () -> bucket.keys("data/").size() == writers.size());
      for (int index = 0; index < writers.size(); index++) {
        List<Chunk> chunks = writers.get(index).chunks();
        assertThat(SmallBackups.endOf(target.partition(TOPIC_ID, index), chunks)).isEqualTo(3);
      }
    }
  }
}
