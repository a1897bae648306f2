package dev.tidemark.cli.backup.load;

import dev.tidemark.cli.backup.store.BackupDirectory;
import dev.tidemark.cli.backup.store.Generation;
import dev.tidemark.cli.backup.store.SavedCluster;
import dev.tidemark.cli.backup.store.SavedTopic;
import dev.tidemark.cli.common.CommandException;
import dev.tidemark.server.diagnosis.Phrases;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;

/**
 * What to restore.
 *
 * @param cluster null unless the whole cluster is restored
 */
public record Selection(List<RestoredTopic> topics, @Nullable SavedCluster cluster) {
  /** The topics that existed in a generation, by default the newest. */
  public static Selection ofCluster(BackupDirectory directory, @Nullable Integer number)
      throws IOException, CommandException {
    List<Integer> numbers = directory.numbers();
    if (number != null && !numbers.contains(number)) {
      throw CommandException.failed(
          "%s has no generation %d; choose one of %s"
              .formatted(directory.location(), number, numbers));
    }
    Generation generation = directory.read(number == null ? numbers.get(0) : number);
    List<RestoredTopic> topics = new ArrayList<>();
    for (SavedTopic topic : generation.topics()) {
      if (topic.wasDeleted()) {
        System.err.printf(
            "Leaving out the deleted topic %s; --topic %s --generation %d restores it.%n",
            topic.name(), topic.name(), topic.generation());
      } else {
        topics.add(new RestoredTopic(topic, topic.name()));
      }
    }
    return new Selection(topics, generation.cluster());
  }

  /** The named topics, whether or not they had been deleted. */
  public static Selection ofTopics(
      BackupDirectory directory,
      @Nullable Integer number,
      Set<String> names,
      @Nullable String newName)
      throws IOException, CommandException {
    List<Integer> numbers = directory.numbers();
    // The last copy of a deleted topic outlives the generation that has read it.
    boolean isPruned = number != null && !numbers.contains(number);
    Generation generation = directory.read(number == null || isPruned ? numbers.get(0) : number);
    List<RestoredTopic> topics = new ArrayList<>();
    for (String name : names) {
      List<SavedTopic> copies =
          generation.topics().stream().filter(topic -> topic.name().equals(name)).toList();
      List<SavedTopic> preferred =
          copies.stream()
              .filter(topic -> number == null ? topic.bytes() > 0 : topic.generation() == number)
              .toList();
      SavedTopic chosen =
          requireOne(
              name, preferred.isEmpty() && !isPruned ? copies : preferred, directory.location());
      topics.add(new RestoredTopic(chosen, newName == null ? name : newName));
    }
    return new Selection(topics, null);
  }

  private static SavedTopic requireOne(String name, List<SavedTopic> copies, String root)
      throws CommandException {
    if (copies.isEmpty()) {
      throw CommandException.failed(
          "this generation has no topic %s; see 'tidemark backup --list %s', and choose with --generation"
              .formatted(name, root));
    }
    if (copies.size() > 1) {
      throw CommandException.failed(
          "%s was deleted and created again; choose %s"
              .formatted(
                  name,
                  copies.stream().map(Selection::choice).collect(Collectors.joining(" or "))));
    }
    return copies.get(0);
  }

  private static String choice(SavedTopic copy) {
    return "--generation %d (%s, %s)"
        .formatted(
            copy.generation(),
            Generation.time(copy.savedMs()),
            Phrases.megabytes((double) copy.bytes()));
  }
}
