package dev.tidemark.log.cleaner;

import dev.tidemark.env.Directory;
import dev.tidemark.env.Directory.OpenMode;
import dev.tidemark.env.LogFile;
import java.io.IOException;
import java.util.List;

/** Reads segments only to find damage in them. */
final class SourceCheck {
  private final Directory dir;
  private final List<CleaningPlan.Source> sources;
  private final BatchReader reader;
  private int source;
  private int position;

  SourceCheck(Directory dir, List<CleaningPlan.Source> sources, BatchReader reader) {
    this.dir = dir;
    this.sources = sources;
    this.reader = reader;
  }

  /** Reads about {@code maxBytes}, and throws at damage. Returns false when all is read. */
  boolean step(int maxBytes) throws IOException {
    int remaining = maxBytes;
    while (remaining > 0 && source < sources.size()) {
      CleaningPlan.Source from = sources.get(source);
      position = Math.max(position, from.startPosition());
      try (LogFile file = dir.open(from.name(), OpenMode.READ)) {
        int bytes = reader.read(file, position, from).limit();
        remaining -= bytes;
        position += bytes;
      }
      if (position >= from.size()) {
        source++;
        position = 0;
      }
    }
    return source < sources.size();
  }
}
