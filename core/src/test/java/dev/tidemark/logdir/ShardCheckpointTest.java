package dev.tidemark.logdir;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.tidemark.env.Directory;
import dev.tidemark.log.common.LogId;
import dev.tidemark.shard.ShardPlacement;
import dev.tidemark.shard.ShardPlacement.Share;
import dev.tidemark.virtual.FakeShard;
import dev.tidemark.virtual.VirtualDisk;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.IntStream;
import org.apache.kafka.common.Uuid;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Test;

class ShardCheckpointTest {
  private static final LogId ID = id(0);
  private static final ShardPlacement TWO = new ShardPlacement(2);

  /** Per checkpoint read: an existence check and a read. */
  private static final int ACCESSES_PER_READ = 2;

  private final VirtualDisk disk = new VirtualDisk(1);
  private final FakeShard shard = new FakeShard();
  private final Directory folder = disk.root().directory("data");
  private LogDirectory directory;
  private final ShardCheckpoint checkpoint;

  ShardCheckpointTest() throws IOException {
    folder.create();
    directory = LogDirectory.load(folder, new Uuid(1, 1), "boot");
    checkpoint = new ShardCheckpoint(directory, Share.ALL, shard);
  }

  private void ok(@Nullable Throwable failure) {
    assertThat(failure).isNull();
  }

  private static LogId id(int partition) {
    return new LogId("t", partition, new Uuid(1, 2));
  }

  private static LogDirCheckpoint.Entry entry(LogId id, long offset) {
    return new LogDirCheckpoint.Entry(id, offset, 0, offset);
  }

  private ShardCheckpoint ownerOf(LogId id) {
    return new ShardCheckpoint(directory, TWO.share(TWO.ownerOf("t", id.partition())), shard);
  }

  private LogDirCheckpoint written() throws IOException {
    shard.runAll();
    return LogDirCheckpoint.read(folder);
  }

  @Test
  void theLogStartOffsetHasALimitOfItsOwn() throws IOException {
    checkpoint.writeAll(
        List.of(new LogDirCheckpoint.Entry(ID, 90, 40, 90, null, 90, Long.MAX_VALUE)), this::ok);

    checkpoint.lower(ID, 50, 0, this::ok);

    assertThat(written().all())
        .containsExactly(new LogDirCheckpoint.Entry(ID, 0, 40, 0, null, 40, Long.MAX_VALUE));
  }

  @Test
  void theCheckpointNeverExceedsTheEndOfATruncatedLog() throws IOException {
    checkpoint.writeAll(List.of(entry(ID, 90)), this::ok);
    checkpoint.lower(ID, 50, this::ok);
    assertThat(written().all()).containsExactly(entry(ID, 50));
  }

  @Test
  void aTruncationThatThrowsDoesNotHoldUpTheOthers() throws IOException {
    List<String> truncated = new ArrayList<>();
    checkpoint.lower(id(1), 1, failure -> truncated.add("before"));
    checkpoint.lower(
        id(2),
        1,
        failure -> {
          throw new IllegalStateException("a bug");
        });
    checkpoint.lower(id(3), 1, failure -> truncated.add("in the same write"));
    assertThatThrownBy(shard::runAll).hasMessage("a bug");

    checkpoint.lower(id(4), 1, failure -> truncated.add("later"));
    shard.runAll();

    assertThat(truncated).containsExactly("before", "in the same write", "later");
  }

  @Test
  void anEntryCollectedBeforeATruncationIsLoweredWhenItIsWritten() throws IOException {
    checkpoint.lower(ID, 50, this::ok);
    checkpoint.writeAll(List.of(entry(ID, 90)), this::ok);
    assertThat(written().all()).containsExactly(entry(ID, 50));

    checkpoint.lower(ID, 40, this::ok);
    checkpoint.writeChanges(List.of(), List.of(entry(ID, 95)), this::ok);
    assertThat(written().all()).containsExactly(entry(ID, 40));

    checkpoint.writeChanges(List.of(), List.of(entry(ID, 60)), this::ok);
    assertThat(written().all()).as("gathered after it").containsExactly(entry(ID, 60));
  }

  @Test
  void aCheckpointThatIsCollectedInStepsLearnsOfEachEdit() {
    List<LogId> edited = new ArrayList<>();
    checkpoint.lower(id(0), 50, this::ok);
    checkpoint.onEdit(edited::add);
    checkpoint.forget(id(1), this::ok);
    checkpoint.add(entry(id(2), 5), this::ok);
    shard.runAll();

    assertThat(edited).containsExactlyInAnyOrder(id(0), id(1), id(2));
  }

  @Test
  void manyConcurrentTruncationsReadTheCheckpointOnce() throws IOException {
    checkpoint.writeAll(IntStream.range(0, 100).mapToObj(i -> entry(id(i), 50)).toList(), this::ok);
    shard.runAll();
    long before = disk.accessCount("data");
    for (int partition = 0; partition < 100; partition++) {
      checkpoint.lower(id(partition), 60, this::ok); // above every checkpointed offset
    }
    shard.runAll();
    assertThat(disk.accessCount("data") - before).isLessThanOrEqualTo(ACCESSES_PER_READ);
    checkpoint.writeAll(List.of(entry(ID, 90)), this::ok);
    checkpoint.lower(ID, 70, this::ok);
    assertThat(written().all()).as("a newer checkpoint is seen").containsExactly(entry(ID, 70));
  }

  @Test
  void aShardReplacesOnlyItsOwnEntries() throws IOException {
    ownerOf(id(0)).writeAll(List.of(entry(id(0), 1), entry(id(2), 1)), this::ok);
    ownerOf(id(1)).writeAll(List.of(entry(id(1), 2)), this::ok);
    ownerOf(id(0)).writeAll(List.of(entry(id(0), 3)), this::ok);
    assertThat(written().all()).containsExactlyInAnyOrder(entry(id(0), 3), entry(id(1), 2));
  }

  @Test
  void entriesFromBeforeAPowerLossAreNeverWrittenWithTheNewBootId() throws IOException {
    checkpoint.writeAll(List.of(entry(id(0), 1), entry(id(1), 1)), this::ok);
    shard.runAll();
    directory = LogDirectory.load(folder, new Uuid(1, 1), "next boot");

    ownerOf(id(0)).writeAll(List.of(entry(id(0), 2)), this::ok);
    assertThat(written().bootId()).isEqualTo("boot");
    ownerOf(id(1)).writeAll(List.of(entry(id(1), 2)), this::ok);
    assertThat(written().bootId()).isEqualTo("next boot");
  }

  @Test
  void afterTheFileIsLostEveryShardRewritesAllItsEntries() throws IOException {
    ownerOf(id(0)).writeAll(List.of(entry(id(0), 1)), this::ok);
    ownerOf(id(1)).writeAll(List.of(entry(id(1), 1)), this::ok);
    shard.runAll();
    folder.delete(LogDirCheckpoint.FILE);

    ownerOf(id(0)).writeAll(List.of(entry(id(0), 2)), this::ok);
    assertThat(written().bootId()).isEmpty();
    assertThat(ownerOf(id(0)).isComplete()).isTrue();
    assertThat(ownerOf(id(1)).isComplete()).isFalse();
  }
}
