package dev.tidemark.tier;

import dev.tidemark.metadata.TierMark;
import java.util.ArrayList;
import java.util.Collections;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.NavigableMap;
import java.util.TreeMap;
import org.jspecify.annotations.Nullable;

/**
 * The objects of a partition's history, in offset order, as a mark and a later listing give them.
 * Immutable.
 *
 * @param spans cover the mark's offsets without a gap
 */
public record Catalog(TierMark mark, List<Span> spans) {
  /**
   * The offsets that one object provides. It may have more, which a truncation has made obsolete.
   *
   * @param object null if it is missing
   */
  public record Span(long startOffset, long endOffset, @Nullable RemoteObject object) {}

  /** Follows the parents from the mark's head. */
  public static Catalog of(TierMark mark, List<RemoteObject> listed) {
    Map<Long, RemoteObject> byId = new HashMap<>();
    NavigableMap<Long, RemoteObject> byEnd = new TreeMap<>();
    for (RemoteObject object : listed) {
      if (object.generation() == mark.generation()) {
        byId.put(object.id(), object);
        byEnd.put(object.endOffset(), object);
      }
    }
    List<Span> spans = new ArrayList<>();
    long end = mark.endOffset();
    for (long id = mark.head(); end > mark.startOffset(); ) {
      RemoteObject object = byId.remove(id);
      if (object == null) {
        // A missing object takes its parent's id with it, but must not hide the older history.
        Map.Entry<Long, RemoteObject> older = byEnd.lowerEntry(end);
        object = older == null ? null : older.getValue();
      }
      long covered = object == null ? mark.startOffset() : object.endOffset();
      if (covered < end) {
        spans.add(new Span(Math.max(covered, mark.startOffset()), end, null));
        end = covered;
      }
      if (object != null) {
        if (object.startOffset() < end && end > mark.startOffset()) {
          spans.add(new Span(object.startOffset(), end, object));
          end = object.startOffset();
        }
        id = object.parent();
      }
    }
    Collections.reverse(spans);
    return new Catalog(mark, spans);
  }

  /** Whether this catalog holds for {@code current} below {@code endOffset}. */
  boolean holdsFor(TierMark current, long endOffset) {
    return mark.generation() == current.generation()
        && mark.revision() == current.revision()
        && mark.endOffset() >= endOffset;
  }

  Catalog plus(RemoteObject object, TierMark extended) {
    List<Span> more = new ArrayList<>(from(extended.startOffset()));
    more.add(new Span(object.startOffset(), object.endOffset(), object));
    return new Catalog(extended, more);
  }

  /** The spans that end above {@code offset}. */
  public List<Span> from(long offset) {
    int low = 0;
    int high = spans.size();
    while (low < high) {
      int middle = (low + high) >>> 1;
      if (spans.get(middle).endOffset <= offset) {
        low = middle + 1;
      } else {
        high = middle;
      }
    }
    return spans.subList(low, spans.size());
  }

  /** The exact summary of the history from {@code offset} on. */
  public TierMark.Summary summaryFrom(long offset) {
    TierMark.Summary summary = TierMark.Summary.EMPTY;
    for (Span span : from(offset)) {
      if (span.object != null) {
        summary =
            summary.plus(
                span.object.bytes(), span.object.maxTimestampMs(), span.object.arrivalMs());
      }
    }
    return summary;
  }

  /** The first span from {@code offset} on whose object is missing, or null. */
  public @Nullable Span firstHoleFrom(long offset) {
    return from(offset).stream().filter(span -> span.object == null).findFirst().orElse(null);
  }
}
