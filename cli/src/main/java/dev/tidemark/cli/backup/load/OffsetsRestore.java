package dev.tidemark.cli.backup.load;

import dev.tidemark.cli.backup.transfer.ClusterAccess;
import dev.tidemark.cli.backup.transfer.ClusterException;
import dev.tidemark.cli.backup.transfer.Leaders;
import dev.tidemark.cli.common.CommandException;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import java.util.TreeSet;

/** One run of {@code restore --group}, which sets offsets in topics that were restored earlier. */
public record OffsetsRestore(ClusterAccess cluster, RestoreOptions options) {
  public void run(Selection selection, Set<String> groups)
      throws CommandException, ClusterException, InterruptedException {
    PlanText text = new PlanText();
    selection.describe(text);
    GroupRestore restore = plan(selection, groups, text);
    requireNoMembers(restore);
    text.print(options.isDryRun());
    if (options.isDryRun()) {
      return;
    }
    List<ClusterException> rejections = new ArrayList<>();
    restore.restore(false, rejections::add);
    restore.restore(true, rejections::add);
    if (!rejections.isEmpty()) {
      throw rejections.get(0);
    }
    requireNoMembers(restore);
    System.out.println("Restored the offsets of " + String.join(", ", groups) + ".");
  }

  private GroupRestore plan(Selection selection, Set<String> groups, PlanText text)
      throws CommandException, ClusterException, InterruptedException {
    try (Leaders leaders = cluster.newLeaders()) {
      List<TopicState> topics = TopicState.read(cluster, leaders, selection.topics());
      Set<String> unknown = new TreeSet<>(groups);
      for (TopicState topic : topics) {
        unknown.removeAll(topic.topic().groups());
        if (!topic.reachesEnd()) {
          throw CommandException.failed(
              topic.name() + " lacks records of this backup; restore it without --group first");
        }
      }
      if (!unknown.isEmpty()) {
        throw CommandException.failed(
            "the backup has no offsets of %s in these topics; check --group"
                .formatted(String.join(", ", unknown)));
      }
      return GroupRestore.plan(
          cluster, topics, groups::contains, true, new PermissionProbe(cluster, leaders), text);
    }
  }

  private static void requireNoMembers(GroupRestore restore) throws CommandException {
    if (!restore.active().isEmpty()) {
      throw CommandException.failed(
          "there are members in %s; stop them, and run the command again"
              .formatted(String.join(", ", restore.active())));
    }
  }
}
