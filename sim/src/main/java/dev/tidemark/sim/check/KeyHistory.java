package dev.tidemark.sim.check;

import static java.nio.charset.StandardCharsets.ISO_8859_1;
import static java.nio.charset.StandardCharsets.UTF_8;
import static java.util.Objects.requireNonNull;

import dev.tidemark.protocol.StoredRecords;
import java.nio.ByteBuffer;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;

/** What the writer of a compacted topic was told about its keys, each of which is set once. */
public final class KeyHistory {
  public static final String TOPIC = "buoys";

  private final Set<String> present = new TreeSet<>();
  private final Set<String> deleted = new TreeSet<>();

  /** The key's value was acknowledged. */
  public void onSet(String key) {
    present.add(key);
  }

  /** The key's tombstone is about to be sent. */
  public void onDeleting(String key) {
    present.remove(key);
  }

  /** The key's tombstone was acknowledged. */
  public void onDeleted(String key) {
    deleted.add(key);
  }

  /** The offset and value of each key's last record, unless that is a tombstone. */
  public static Map<String, String> liveRecords(ByteBuffer log) {
    Map<String, String> live = new TreeMap<>();
    for (StoredRecords.Stored one : StoredRecords.of(log)) {
      String key = UTF_8.decode(requireNonNull(one.key())).toString();
      ByteBuffer value = one.value();
      if (value == null) {
        live.remove(key);
      } else {
        live.put(key, one.offset() + ":" + ISO_8859_1.decode(value));
      }
    }
    return live;
  }

  /** Reports the keys that a replica has lost or brought back. */
  public void verify(int nodeId, Map<String, String> live, Violations violations) {
    List<String> lost = present.stream().filter(key -> !live.containsKey(key)).toList();
    List<String> back = deleted.stream().filter(live::containsKey).toList();
    if (!lost.isEmpty() || !back.isEmpty()) {
      violations.add(
          Invariant.LIVE_KEYS,
          "node %d lacks %s and has the deleted %s".formatted(nodeId, lost, back));
    }
  }
}
