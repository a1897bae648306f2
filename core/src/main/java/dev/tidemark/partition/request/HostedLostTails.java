package dev.tidemark.partition.request;

import dev.tidemark.env.Directory.OpenMode;
import dev.tidemark.env.LogFile;
import dev.tidemark.env.Reply;
import dev.tidemark.log.common.LogId;
import dev.tidemark.logdir.LogDirStatus;
import dev.tidemark.logdir.LostTailDirectory;
import dev.tidemark.partition.Partitions;
import dev.tidemark.partition.request.LostTailAccess.TailId;
import dev.tidemark.replica.losttail.LostTail;
import dev.tidemark.replica.losttail.LostTailEntry;
import dev.tidemark.replica.losttail.LostTails;
import dev.tidemark.replication.OpenLosses;
import dev.tidemark.shard.Join;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Optional;
import java.util.function.Consumer;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * The lost tails of one shard's partitions. Tails that this broker truncated from its own logs are
 * in the partition directories, including the directories of removed replicas. Tails that a
 * previous leader lost when this broker was elected are in {@link OpenLosses}. Files are read and
 * written in the background. Owned by the data shard.
 */
public final class HostedLostTails {
  private static final int MAX_READ_BYTES = 1 << 20;

  private final int nodeId;
  private final Partitions partitions;
  private final Supplier<List<LogDirStatus>> dirs;
  private final Supplier<List<LogId>> leaving;
  private final @Nullable OpenLosses losses;

  public HostedLostTails(
      int nodeId,
      Partitions partitions,
      Supplier<List<LogDirStatus>> dirs,
      Supplier<List<LogId>> leaving,
      @Nullable OpenLosses losses) {
    this.leaving = leaving;
    this.nodeId = nodeId;
    this.partitions = partitions;
    this.dirs = dirs;
    this.losses = losses;
  }

  /** The entries that were found, and an error for each location that could not be read. */
  record Found(List<LostTailEntry> entries, List<String> unread) {
    Found() {
      this(new ArrayList<>(), new ArrayList<>());
    }

    void add(Found more) {
      entries.addAll(more.entries);
      unread.addAll(more.unread);
    }
  }

  void find(@Nullable String topic, Consumer<Found> done) {
    whenLoaded(() -> findNow(topic, done));
  }

  private void whenLoaded(Runnable action) {
    if (losses == null) {
      action.run();
    } else {
      losses.whenLoaded(action);
    }
  }

  private void findNow(@Nullable String topic, Consumer<Found> done) {
    Found all = new Found();
    if (losses != null) {
      losses.all().stream()
          .filter(entry -> topic == null || topic.equals(entry.topic()))
          .forEach(all.entries::add);
    }
    List<LogDirStatus> logDirs = dirs.get();
    Join join = Join.of(logDirs.size(), () -> done.accept(all));
    for (LogDirStatus dir : logDirs) {
      if (!dir.online()) {
        all.unread.add(dir.directory().path() + " has failed and is offline");
        join.arrive();
        continue;
      }
      List<LostTailDirectory> hosted = hostedIn(dir);
      dir.work()
          .run(
              LostTails.QUEUE,
              () -> listedIn(dir, hosted, topic),
              Reply.of(
                  all::add,
                  failure -> all.unread.add(dir.directory().path() + ": " + failure.getMessage()),
                  join::arrive));
    }
  }

  /** The partition directories in a log directory, including those of offline partitions. */
  private List<LostTailDirectory> hostedIn(LogDirStatus dir) {
    List<LogId> ids = new ArrayList<>(partitions.offline());
    partitions.forEachReplica(replica -> ids.add(replica.log().id()));
    ids.addAll(leaving.get());
    return ids.stream()
        .distinct()
        .filter(dir.holds())
        .map(id -> LostTailDirectory.of(id, dir.directory()))
        .toList();
  }

  /** Runs in the background. An unreadable list is reported and does not hide the others. */
  private Found listedIn(LogDirStatus dir, List<LostTailDirectory> hosted, @Nullable String topic)
      throws IOException {
    Found found = new Found();
    for (LostTailDirectory one : withLeftBehind(dir, hosted)) {
      if (topic == null || topic.equals(one.topic())) {
        try {
          for (LostTail tail : LostTails.listedIn(one.directory())) {
            found.entries.add(tail.entry(one.topic(), one.partition(), nodeId));
          }
        } catch (IOException e) {
          found.unread.add(String.valueOf(e.getMessage()));
        }
      }
    }
    return found;
  }

  private List<LostTailDirectory> withLeftBehind(LogDirStatus dir, List<LostTailDirectory> hosted)
      throws IOException {
    List<LostTailDirectory> all = new ArrayList<>(hosted);
    for (LostTailDirectory left : LostTailDirectory.leftBehindIn(dir.directory())) {
      if (partitions.share().owns(left.topic(), left.partition())) {
        all.add(left);
      }
    }
    return all;
  }

  /** A background operation on one lost tail. */
  @FunctionalInterface
  private interface Operation {
    byte[] apply(LostTailDirectory tailDir, LostTail tail) throws IOException;
  }

  void read(TailId tailId, long position, Reply<byte[]> reply) {
    applyToFirst(tailId, (tailDir, tail) -> readKept(tailDir, tail, position), onlineDirs(), reply);
  }

  void drop(TailId tailId, Reply<byte[]> reply) {
    whenLoaded(() -> dropNow(tailId, reply));
  }

  private void dropNow(TailId tailId, Reply<byte[]> reply) {
    if (losses != null && losses.drop(tailId.topic(), tailId.partition(), tailId.name())) {
      reply.succeed(new byte[0]);
      return;
    }
    Operation drop =
        (tailDir, tail) -> {
          tailDir.drop(tail);
          return new byte[0];
        };
    applyToFirst(tailId, drop, onlineDirs(), reply);
  }

  private List<LogDirStatus> onlineDirs() {
    return dirs.get().stream().filter(LogDirStatus::online).toList();
  }

  /** Searches the log directories in turn until one lists the tail. */
  private void applyToFirst(
      TailId tailId, Operation operation, List<LogDirStatus> left, Reply<byte[]> reply) {
    if (left.isEmpty()) {
      reply.fail(new IOException("broker %d lists no lost tail %s".formatted(nodeId, tailId)));
      return;
    }
    LogDirStatus dir = left.get(0);
    List<LostTailDirectory> hosted = hostedIn(dir);
    dir.work()
        .run(
            LostTails.QUEUE,
            () -> applyIn(withLeftBehind(dir, hosted), tailId, operation),
            Reply.of(
                result ->
                    result.ifPresentOrElse(
                        reply::succeed,
                        () -> applyToFirst(tailId, operation, left.subList(1, left.size()), reply)),
                failure ->
                    reply.fail(
                        new IOException(
                            tailId + " cannot be accessed: " + failure.getMessage(), failure))));
  }

  /** Returns empty if no directory lists the tail. */
  private static Optional<byte[]> applyIn(
      List<LostTailDirectory> tailDirs, TailId tailId, Operation operation) throws IOException {
    for (LostTailDirectory tailDir : tailDirs) {
      if (tailDir.topic().equals(tailId.topic()) && tailDir.partition() == tailId.partition()) {
        LostTail tail = tailDir.find(tailId.name());
        if (tail != null) {
          return Optional.of(operation.apply(tailDir, tail));
        }
      }
    }
    return Optional.empty();
  }

  private static byte[] readKept(LostTailDirectory tailDir, LostTail tail, long position)
      throws IOException {
    if (tail.removed().keptBytes() == 0) {
      return new byte[0];
    }
    ByteBuffer part = ByteBuffer.allocate(MAX_READ_BYTES);
    try (LogFile file = tailDir.directory().open(tail.file(), OpenMode.READ)) {
      int read = file.read(part, position);
      return Arrays.copyOf(part.array(), Math.max(0, read));
    }
  }
}
