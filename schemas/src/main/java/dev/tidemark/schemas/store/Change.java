package dev.tidemark.schemas.store;

import com.fasterxml.jackson.databind.node.ObjectNode;
import dev.tidemark.schemas.store.SchemaLog.Entry;
import dev.tidemark.schemas.store.SchemaLog.ReadPoint;
import java.util.ArrayList;
import java.util.List;
import java.util.random.RandomGenerator;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/** The records of one request, which are appended together and only right after {@link #state}. */
public final class Change {
  private final SchemaState state;
  private final ReadPoint point;
  private final RandomGenerator random;
  private final List<Entry> entries = new ArrayList<>();
  private @Nullable IdMark mark;
  private boolean grows;

  Change(SchemaState state, ReadPoint point, RandomGenerator random) {
    this.state = state;
    this.point = point;
    this.random = random;
  }

  public SchemaState state() {
    return state;
  }

  public int newId() {
    mark = state.mark().next(point, random);
    return mark.highestId();
  }

  public void put(StoreKey key, ObjectNode value) {
    grows |= !key.type().equals(StoreKey.DELETE_SUBJECT) && !value.path("deleted").asBoolean();
    entries.add(new Entry(key.text(), value.toString()));
  }

  /**
   * Writes a tombstone for every spelling of the key, or compaction would bring the record back.
   */
  public void remove(StoreKey key) {
    entries.add(new Entry(key.text(), null));
    state.otherSpellings(key).forEach(spelling -> entries.add(new Entry(spelling, null)));
    if (key.type().equals(StoreKey.SCHEMA) && mark == null) {
      mark = state.mark(); // compaction may remove the only other trace of the highest id
    }
  }

  /** Whether it may need more memory. Deletions must work in a full registry. */
  boolean grows() {
    return grows;
  }

  List<Entry> entries() {
    Stream<Entry> last =
        Stream.ofNullable(mark)
            .map(
                one -> new Entry(StoreKey.of(StoreKey.NOOP, null).text(), one.toJson().toString()));
    return Stream.concat(entries.stream(), last).toList();
  }
}
