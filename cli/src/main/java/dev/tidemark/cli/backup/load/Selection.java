package dev.tidemark.cli.backup.load;

import dev.tidemark.cli.backup.store.Generation;
import dev.tidemark.cli.backup.store.SavedTopic;
import dev.tidemark.cli.common.CommandException;
import dev.tidemark.server.diagnosis.Phrases;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import java.util.TreeSet;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;

/**
 * What to restore.
 *
 * @param generation the one that lists the copies
 * @param isWhole whether the cluster's ACLs, configs and quotas belong to it
 */
public record Selection(Generation generation, List<RestoredTopic> topics, boolean isWhole) {
  /** The topics that existed in a generation. */
  public static Selection ofCluster(Generation generation) {
    return new Selection(
        generation,
        generation.topics().stream()
            .filter(topic -> !topic.wasDeleted())
            .map(RestoredTopic::withCluster)
            .toList(),
        true);
  }

  /** The named topics, whether or not they had been deleted. */
  public static Selection ofTopics(
      Generations generations,
      @Nullable Integer number,
      Set<String> names,
      @Nullable String newName)
      throws IOException, CommandException {
    // The last copy of a deleted topic outlives the generation that has read it.
    boolean isPruned = number != null && !generations.contains(number);
    Generation generation = generations.read(isPruned ? null : number);
    List<RestoredTopic> topics = new ArrayList<>();
    for (String name : names) {
      List<SavedTopic> copies =
          generation.topics().stream().filter(topic -> topic.name().equals(name)).toList();
      if (copies.isEmpty() && generation.missingTopics().contains(name)) {
        throw CommandException.failed(
            "generation %d could not read %s, and has no earlier copy of it; see 'tidemark backup --list %s', and choose with --generation"
                .formatted(generation.number(), name, generations.source()));
      }
      List<SavedTopic> preferred =
          copies.stream()
              .filter(topic -> number == null ? topic.bytes() > 0 : topic.generation() == number)
              .toList();
      SavedTopic chosen =
          requireOne(
              name, preferred.isEmpty() && !isPruned ? copies : preferred, generations.source());
      topics.add(RestoredTopic.alone(chosen, newName == null ? name : newName));
    }
    return new Selection(generation, topics, false);
  }

  private static SavedTopic requireOne(String name, List<SavedTopic> copies, String source)
      throws CommandException {
    if (copies.isEmpty()) {
      throw CommandException.failed(
          "this generation has no topic %s; see 'tidemark backup --list %s', and choose with --generation"
              .formatted(name, source));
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

  /** Such as {@code generation 3 of 2026-01-31T09:00:00Z}. */
  String originOf(SavedTopic copy) {
    boolean isOwn = copy.generation() == generation.number();
    return "generation %d of %s"
        .formatted(
            copy.generation(), Generation.time(isOwn ? generation.timeMs() : copy.savedMs()));
  }

  /** The topics that existed, and of which a whole restore has no copy at all. */
  Set<String> topicsWithoutCopy() {
    Set<String> names = new TreeSet<>(generation.missingTopics());
    topics.forEach(topic -> names.remove(topic.name()));
    return names;
  }

  /** Says where the copies come from, and what is wrong with that generation. */
  void describe(PlanText text) {
    Set<String> origins = new TreeSet<>();
    topics.forEach(topic -> origins.add(originOf(topic.saved())));
    if (!origins.isEmpty()) {
      text.note("The topics come from " + String.join(" and ", origins) + ".");
    }
    // The flaws of a generation do not concern the copies of deleted topics that it carries.
    if (isWhole || topics.stream().anyMatch(topic -> !topic.saved().wasDeleted())) {
      generation
          .flaws()
          .forEach(flaw -> text.warn("generation " + generation.number() + " " + flaw));
    }
    for (SavedTopic topic : generation.topics()) {
      if (isWhole && topic.wasDeleted()) {
        text.note(
            "Leaving out the deleted topic %s; --topic %s --generation %d restores it."
                .formatted(topic.name(), topic.name(), topic.generation()));
      }
    }
  }
}
