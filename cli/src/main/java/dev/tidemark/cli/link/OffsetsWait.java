package dev.tidemark.cli.link;

import dev.tidemark.cli.common.CommandException;
import dev.tidemark.link.OffsetSync;
import dev.tidemark.metadata.LinkConfig;
import dev.tidemark.server.link.OffsetChanges;
import dev.tidemark.server.link.OffsetCopy;
import dev.tidemark.server.link.OffsetSites;
import dev.tidemark.server.link.TopicFacts;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;

/** Reads the source's group offsets, and waits until the mirrors have their records. */
final class OffsetsWait {
  private OffsetsWait() {}

  /**
   * Returns null if there are no groups. Those that must be left out are reported as differences.
   */
  static @Nullable OffsetChanges run(
      LinkConfig link,
      OffsetSites sites,
      List<TopicFacts> mirrors,
      Polling polling,
      Changes changes)
      throws CommandException, IOException, InterruptedException {
    OffsetCopy copy = new OffsetCopy(new OffsetSync(), sites);
    List<OffsetCopy.Due> result = new ArrayList<>();
    polling.until(
        () -> {
          OffsetCopy.Due due = copy.poll(link, mirrors);
          if (due == null) {
            return copy.awaited()
                + " lacks records or transaction markers that the offsets depend on";
          }
          result.add(due);
          return null;
        });
    copy.delays().stream().findFirst().ifPresent(changes::difference);
    return result.get(0).changes();
  }
}
