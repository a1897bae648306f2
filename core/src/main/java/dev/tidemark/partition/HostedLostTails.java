package dev.tidemark.partition;

import dev.tidemark.env.Directory.OpenMode;
import dev.tidemark.env.LogFile;
import dev.tidemark.log.LogId;
import dev.tidemark.logdir.LogDirStatus;
import dev.tidemark.logdir.LostTailDirectory;
import dev.tidemark.partition.LostTailAccess.Answer;
import dev.tidemark.partition.LostTailAccess.Place;
import dev.tidemark.replica.LostTail;
import dev.tidemark.replica.LostTailEntry;
import dev.tidemark.replica.LostTails;
import dev.tidemark.replication.OpenLosses;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Optional;
import java.util.function.Consumer;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/** The lost tails of one shard's partitions. Tails of its own logs are in the partition directories, including those left by removed replicas. Tails of the leaders that it replaced are in {@link OpenLosses}. Files are read and written in the background. Owned by the data shard. */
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
    List<LogDirStatus> asked = dirs.get();
    int[] left = {asked.size()};
    for (LogDirStatus dir : asked) {
      if (!dir.online()) {
        all.unread.add(dir.directory().path() + " has failed and is offline");
        left[0]--;
        continue;
      }
      List<LostTailDirectory> hosted = hostedIn(dir);
      dir.work()
          .run(
              LostTails.QUEUE,
              () -> listedIn(dir, hosted, topic),
              (found, failure) -> {
                if (found != null) {
                  all.add(found);
                } else {
                  all.unread.add(dir.directory().path() + ": " + text(failure));
                }
                if (--left[0] == 0) {
                  done.accept(all);
                }
              });
    }
    if (left[0] == 0) {
      done.accept(all);
    }
  }

  private static String text(@Nullable Throwable failure) {
    return String.valueOf(failure == null ? null : failure.getMessage());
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
    for (LostTailDirectory one : withLeft(dir, hosted)) {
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

  private List<LostTailDirectory> withLeft(LogDirStatus dir, List<LostTailDirectory> hosted)
      throws IOException {
    List<LostTailDirectory> all = new ArrayList<>(hosted);
    for (LostTailDirectory left : LostTailDirectory.leftIn(dir.directory())) {
      if (partitions.share().owns(left.topic(), left.partition())) {
        all.add(left);
      }
    }
    return all;
  }

  /** A background operation on one lost tail. */
  @FunctionalInterface
  private interface Use {
    byte[] on(LostTailDirectory folder, LostTail tail) throws IOException;
  }

  void read(Place place, long position, Answer answer) {
    useFirst(place, (folder, tail) -> kept(folder, tail, position), onlineDirs(), answer);
  }

  void drop(Place place, Answer answer) {
    whenLoaded(() -> dropNow(place, answer));
  }

  private void dropNow(Place place, Answer answer) {
    if (losses != null && losses.drop(place.topic(), place.partition(), place.name())) {
      answer.onDone(new byte[0], null);
      return;
    }
    Use drop =
        (folder, tail) -> {
          folder.drop(tail);
          return new byte[0];
        };
    useFirst(place, drop, onlineDirs(), answer);
  }

  private List<LogDirStatus> onlineDirs() {
    return dirs.get().stream().filter(LogDirStatus::online).toList();
  }

  /** Searches the log directories in turn until one lists the tail. */
  private void useFirst(Place place, Use use, List<LogDirStatus> left, Answer answer) {
    if (left.isEmpty()) {
      answer.onDone(null, "broker %d lists no lost tail %s".formatted(nodeId, place));
      return;
    }
    LogDirStatus dir = left.get(0);
    List<LostTailDirectory> hosted = hostedIn(dir);
    dir.work()
        .run(
            LostTails.QUEUE,
            () -> useIn(withLeft(dir, hosted), place, use),
            (used, failure) -> {
              if (used == null) {
                answer.onDone(null, place + " cannot be accessed: " + text(failure));
              } else if (used.isEmpty()) {
                useFirst(place, use, left.subList(1, left.size()), answer);
              } else {
                answer.onDone(used.get(), null);
              }
            });
  }

  /** Returns empty if no directory lists the tail. */
  private static Optional<byte[]> useIn(List<LostTailDirectory> folders, Place place, Use use)
      throws IOException {
    for (LostTailDirectory folder : folders) {
      if (folder.topic().equals(place.topic()) && folder.partition() == place.partition()) {
        LostTail tail = folder.find(place.name());
        if (tail != null) {
          return Optional.of(use.on(folder, tail));
        }
      }
    }
    return Optional.empty();
  }

  private static byte[] kept(LostTailDirectory folder, LostTail tail, long position)
      throws IOException {
    if (tail.removed().keptBytes() == 0) {
      return new byte[0];
    }
    ByteBuffer part = ByteBuffer.allocate(MAX_READ_BYTES);
    try (LogFile file = folder.directory().open(tail.file(), OpenMode.READ)) {
      int read = file.read(part, position);
      return Arrays.copyOf(part.array(), Math.max(0, read));
    }
  }
}
