package dev.tidemark.cli.link;

import dev.tidemark.cli.common.CommandException;
import dev.tidemark.cli.common.FailureText;
import dev.tidemark.cli.common.Polling;
import dev.tidemark.metadata.LinkConfig;
import dev.tidemark.protocol.TopicLink;
import dev.tidemark.server.link.TopicFacts;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import picocli.CommandLine.Command;

/** {@code tidemark link fence} and {@code unfence}. */
abstract class FenceSourceCommand extends TopicsCommand {
  @Override
  protected boolean needsController() {
    return false;
  }

  @Override
  final void change(Site local, Changes changes)
      throws CommandException, IOException, InterruptedException {
    LinkConfig link = local.link(name);
    List<TopicFacts> topics = selected(local);
    source.connect(
        link, other -> change(local, other, topics, SourceFence.originals(other, topics), changes));
  }

  abstract void change(
      Site local, Site other, List<TopicFacts> topics, List<TopicFacts> originals, Changes changes)
      throws CommandException, IOException, InterruptedException;

  @Command(
      name = "fence",
      description =
          "Stops the writers of the source's topics, as when it returns after a forced promotion.")
  static final class Fence extends FenceSourceCommand {
    @Override
    void change(
        Site local,
        Site other,
        List<TopicFacts> topics,
        List<TopicFacts> originals,
        Changes changes)
        throws CommandException, IOException, InterruptedException {
      List<TopicFacts> wanted = new ArrayList<>(originals);
      List<TopicFacts> mirrors = topics.stream().filter(one -> one.link().isMirror()).toList();
      if (named.isEmpty() && !mirrors.isEmpty() && mirrors.size() < topics.size()) {
        // No later step of a failover would make these writable in either cluster.
        Set<String> names = Set.copyOf(Site.namesOf(mirrors));
        wanted.removeIf(one -> names.contains(one.name()));
        changes.note(
            "Not promoted, and so not fenced: %s. Move them with 'tidemark link promote %s TOPIC', or name them to fence them."
                .formatted(list(mirrors), name));
      }
      List<TopicFacts> movedBack = SourceFence.movedBack(topics, originals);
      if (!movedBack.isEmpty()) {
        wanted.removeAll(movedBack);
        changes.note(
            "Promoted at the source since, and so not fenced: %s.".formatted(list(movedBack)));
      }
      if (!other.calls().isTidemark()) {
        Set<String> names = Set.copyOf(Site.namesOf(copiedBack(local, other, topics, changes)));
        wanted.removeIf(one -> names.contains(one.name()));
      }
      if (!wanted.isEmpty()) {
        SourceFence fence = new SourceFence(other);
        fence.requirePossible(wanted);
        changes.make(
            "fence %s at the source".formatted(list(wanted)),
            () -> fence.raise(wanted, new Polling(timeout)));
      }
    }

    /**
     * The topics that stay writable at Kafka. An operator who gives up a copy fences them too, so
     * in doubt there are none: two writers would be worse than no writer.
     */
    private List<TopicFacts> copiedBack(
        Site local, Site other, List<TopicFacts> topics, Changes changes)
        throws InterruptedException {
      List<TopicFacts> fenced =
          topics.stream().filter(one -> one.link().state() == TopicLink.State.FENCED).toList();
      if (fenced.isEmpty()) {
        return fenced;
      }
      try {
        if (named.isEmpty()
            && fenced.size() < topics.size()
            && !new CopyBackChecks(name, local, other, fenced).isInterrupted()) {
          changes.note(
              "Copied back, and so not fenced: %s. Name them to fence them."
                  .formatted(list(fenced)));
          return fenced;
        }
      } catch (IOException e) {
        changes.note(FailureText.of(e));
      }
      changes.note(
          "Fenced here too, so that no cluster takes their writes: %s. Set tidemark.link.state=writable on them here, or go back with 'tidemark link copy-back %s TOPIC'."
              .formatted(list(fenced), name));
      return List.of();
    }
  }

  @Command(
      name = "unfence",
      description =
          "Lets the source's topics take writes again, unless their mirrors were promoted.")
  static final class Unfence extends FenceSourceCommand {
    @Override
    void change(
        Site local,
        Site other,
        List<TopicFacts> topics,
        List<TopicFacts> originals,
        Changes changes)
        throws CommandException, IOException, InterruptedException {
      SourceFence fence = new SourceFence(other);
      List<TopicFacts> fenced = fence.fenced(originals);
      for (TopicFacts topic : topics) {
        if (topic.link().state() == TopicLink.State.WRITABLE
            && Site.namesOf(fenced).contains(topic.name())) {
          throw CommandException.failed(
              "%s was promoted, so both clusters would take writes; name only mirrors, or see 'tidemark link copy-back --help'"
                  .formatted(topic.name()));
        }
      }
      if (!fenced.isEmpty()) {
        changes.make(
            "lift the fence of %s at the source".formatted(list(fenced)),
            () -> fence.lift(fenced, new Polling(timeout)));
      }
    }
  }
}
