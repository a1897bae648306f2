package dev.tidemark.cli.backup.save;

import dev.tidemark.server.link.TopicFacts;
import java.io.IOException;

/** A topic that the passes of a backup read. Each partition is used by one thread at a time. */
interface CopiedTopic {
  TopicFacts topic();

  /** The partition's copy. Its first use states where the log starts, and how large it is. */
  PartitionCopy partition(int index, LogRanges.Range range) throws IOException;

  /** Topics with a lower value lose their records sooner, and are read first. */
  long lifetimeMs();
}
