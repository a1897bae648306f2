package dev.tidemark.cli.link;

import dev.tidemark.cli.common.CommandException;
import dev.tidemark.cli.common.Polling;
import dev.tidemark.link.OffsetSync;
import dev.tidemark.metadata.LinkConfig;
import dev.tidemark.server.link.OffsetChanges;
import dev.tidemark.server.link.OffsetCopy;
import dev.tidemark.server.link.OffsetSites;
import dev.tidemark.server.link.TopicFacts;
import java.io.IOException;
import java.util.List;

/** Reads the source's group offsets, and waits until the mirrors have their records. */
final class OffsetsWait {
  private OffsetsWait() {}

  /** Commits what is due. */
  interface Commit {
    void accept(OffsetChanges due) throws CommandException, IOException, InterruptedException;
  }

  /**
   * Groups that need not wait for a slow mirror are committed earlier. Those that must be left out
   * are reported as differences.
   */
  static void run(
      LinkConfig link,
      OffsetSites sites,
      List<TopicFacts> mirrors,
      Polling polling,
      Changes changes,
      Commit commit)
      throws CommandException, IOException, InterruptedException {
    OffsetCopy copy = new OffsetCopy(new OffsetSync(), sites);
    polling.until(() -> {
      OffsetCopy.Due due = copy.poll(link, mirrors);
      OffsetChanges offsets = due == null ? null : due.changes();
      if (offsets != null) {
        changes.noteOverwritten(offsets.overwritten());
        commit.accept(offsets);
        if (offsets.wasDisturbed()) {
          return "a group's offsets keep changing here; stop its consumers";
        }
      }
      return due == null || due.isPartial()
          ? copy.awaited() + " lacks records or transaction markers that the offsets depend on"
          : null;
    });
    copy.delays().stream().findFirst().ifPresent(changes::difference);
  }
}
