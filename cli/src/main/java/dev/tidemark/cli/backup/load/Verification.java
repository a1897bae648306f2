package dev.tidemark.cli.backup.load;

import dev.tidemark.cli.backup.store.BackupDirectory;
import dev.tidemark.cli.backup.store.Chunk;
import dev.tidemark.cli.backup.store.ChunkFiles;
import dev.tidemark.cli.backup.store.DamagedFileException;
import dev.tidemark.cli.backup.store.SavedTopic;
import dev.tidemark.cli.backup.transfer.Progress;
import java.io.IOException;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;

/** Checks copies of topics against their checksums, and reads shared bytes only once. */
public final class Verification {
  private final BackupDirectory directory;

  /** By file name, the longest part that is known to be intact. */
  private final Map<String, Chunk> intact = new HashMap<>();

  public Verification(BackupDirectory directory) {
    this.directory = directory;
  }

  /** Returns what is damaged, in words. Call for the newest generation first. */
  public List<String> damageIn(List<SavedTopic> topics) throws IOException, InterruptedException {
    Progress progress = new Progress("Verifying", SavedTopic.bytesOf(topics), 0);
    List<String> damage = new ArrayList<>();
    for (SavedTopic topic : topics) {
      for (int index = 0; index < topic.partitions().size(); index++) {
        for (Chunk chunk : topic.partitions().get(index).chunks()) {
          try {
            verify(directory.partition(topic.id(), index), chunk);
          } catch (DamagedFileException e) {
            damage.add("%s-%d: %s".formatted(topic.name(), index, e.getMessage()));
          }
          progress.advance(chunk.bytes());
        }
      }
    }
    return damage;
  }

  private void verify(ChunkFiles partition, Chunk chunk) throws IOException {
    Chunk known = intact.get(chunk.file());
    if (known == null || known.bytes() < chunk.bytes()) {
      partition.verify(chunk);
      intact.put(chunk.file(), chunk);
    }
  }
}
