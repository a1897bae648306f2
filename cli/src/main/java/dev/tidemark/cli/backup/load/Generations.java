package dev.tidemark.cli.backup.load;

import dev.tidemark.cli.backup.store.BackupDirectory;
import dev.tidemark.cli.backup.store.DamagedFileException;
import dev.tidemark.cli.backup.store.Generation;
import dev.tidemark.cli.backup.store.SavedTopic;
import dev.tidemark.cli.common.CommandException;
import java.io.IOException;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/**
 * Finds the generation that a restore asks for.
 *
 * @param source names the directory in a suggested command
 */
public record Generations(BackupDirectory directory, String source) {
  private static final long MS_PER_SECOND = 1_000;

  boolean contains(int number) throws IOException {
    return directory.numbers().contains(number);
  }

  /** Reads that generation, or else the newest. */
  public Generation read(@Nullable Integer number) throws IOException, CommandException {
    List<Integer> numbers = directory.numbers();
    if (number != null && !numbers.contains(number)) {
      throw CommandException.failed(
          "%s has no generation %d; choose one of %s"
              .formatted(directory.location(), number, numbers));
    }
    return directory.read(number == null ? numbers.get(0) : number);
  }

  /**
   * The number of the newest generation up to that time. For one topic, this includes a deleted
   * generation whose copy of that topic is still kept.
   */
  public int numberAt(Instant time, Set<String> topics) throws IOException, CommandException {
    int carried = 0;
    long oldestMs = Long.MAX_VALUE;
    List<Integer> numbers = directory.numbers();
    for (int number : numbers) {
      if (number < carried) {
        break;
      }
      Generation generation = readIfIntact(number);
      if (generation == null) {
        System.err.printf("Warning: generation %d is damaged, so its time is unknown.%n", number);
        continue;
      }
      if (isUpTo(generation.timeMs(), time)) {
        return number;
      }
      oldestMs = Math.min(oldestMs, generation.timeMs());
      for (SavedTopic copy : generation.topics()) {
        if (number == numbers.get(0)
            && topics.equals(Set.of(copy.name()))
            && !numbers.contains(copy.generation())
            && isUpTo(copy.savedMs(), time)) {
          carried = Math.max(carried, copy.generation());
        }
      }
    }
    if (carried == 0) {
      throw CommandException.failed(
          "%s has no generation up to %s%s; see 'tidemark backup --list %s'"
              .formatted(
                  directory.location(),
                  Generation.time(time.toEpochMilli()),
                  oldestMs == Long.MAX_VALUE
                      ? ""
                      : ", since its oldest is of " + Generation.time(oldestMs),
                  source));
    }
    return carried;
  }

  /** Compares whole seconds, which is how times are listed. */
  private static boolean isUpTo(long timeMs, Instant limit) {
    return timeMs / MS_PER_SECOND <= limit.getEpochSecond();
  }

  /** Topics of different ages would let applications skip records, or repeat them. */
  public void requireComplete(Generation chosen) throws IOException, CommandException {
    if (chosen.hasAllTopics()) {
      return;
    }
    Generation complete = lastComplete(chosen.number());
    throw CommandException.failed(
        "generation %d %s; %s, or take this one as it is with --allow-incomplete"
            .formatted(
                chosen.number(),
                chosen.flaws().get(0),
                complete == null
                    ? "no generation is complete, so name topics with --topic"
                    : "restore the %s complete one, of %s, with --generation %d"
                        .formatted(
                            complete.number() < chosen.number() ? "last" : "next",
                            Generation.time(complete.timeMs()),
                            complete.number())));
  }

  /** The last one before that number, or else the first after it. */
  private @Nullable Generation lastComplete(int before) throws IOException, CommandException {
    List<Integer> numbers = new ArrayList<>(directory.numbers());
    numbers.sort(
        Comparator.comparing((Integer one) -> one > before)
            .thenComparingInt(one -> Math.abs(one - before)));
    for (int number : numbers) {
      Generation generation = readIfIntact(number);
      if (generation != null && generation.hasAllTopics()) {
        return generation;
      }
    }
    return null;
  }

  private @Nullable Generation readIfIntact(int number) throws IOException, CommandException {
    try {
      return directory.read(number);
    } catch (DamagedFileException e) {
      return null; // it cannot be restored, so it is no candidate
    }
  }
}
