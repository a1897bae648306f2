package dev.tidemark.cli.link;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.NavigableMap;
import java.util.NavigableSet;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import org.apache.kafka.clients.admin.OffsetSpec;
import org.apache.kafka.clients.admin.RecordsToDelete;
import org.apache.kafka.common.TopicPartition;

/** What one topic's clients have written and read, and the invariants that follow from that. */
final class ModelTopic {
  enum Kind {
    PLAIN,
    COMPACTED,
    EMPTY,
    EXPIRED
  }

  final String name;
  final Kind kind;

  /** Where the producers are. */
  ModelSite home;

  ModelSite away;

  /** Clients stay stopped from the start of a copy-back until one has succeeded. */
  boolean isGoingBack;

  /** From a forced promotion until the old source is fenced. */
  boolean mayHaveTwoWriters;

  private final NavigableSet<Integer> acknowledged = new TreeSet<>();
  private final Set<Integer> lost = new HashSet<>();
  private final Map<String, Reader> readers = new TreeMap<>();
  private int lastValue;

  private static final class Reader {
    ModelSite site;
    int lastRead;

    /** A reset that is not known to be copied may be lost in a forced promotion. */
    int highestSinceCopy;
  }

  ModelTopic(String name, Kind kind, ModelSite home, ModelSite away) throws Exception {
    this.name = name;
    this.kind = kind;
    this.home = home;
    this.away = away;
    home.node.create(
        name,
        kind == Kind.COMPACTED
            ? Map.of(
                "cleanup.policy",
                "compact",
                "segment.ms",
                "100",
                "min.cleanable.dirty.ratio",
                "0.01")
            : Map.of());
    if (kind != Kind.EMPTY) {
      for (int count = 0; count < 5; count++) {
        assertThat(write()).isTrue();
      }
    }
    if (kind == Kind.EXPIRED) {
      home.node
          .admin
          .deleteRecords(Map.of(new TopicPartition(name, 0), RecordsToDelete.beforeOffset(5)))
          .all()
          .get();
      acknowledged.clear();
    }
  }

  private int keyOf(int value) {
    return kind == Kind.COMPACTED ? value % 3 : value;
  }

  boolean write() throws Exception {
    lastValue++;
    return home.write(name, keyOf(lastValue), lastValue) && acknowledged.add(lastValue);
  }

  /** A producer that has stayed behind, or has moved too early. */
  void writeAway() throws Exception {
    lastValue++;
    if (away.write(name, -1, lastValue)) {
      assertThat(mayHaveTwoWriters).as("%s takes writes in %s too", name, away.name).isTrue();
      lost.add(lastValue);
    }
  }

  /**
   * Reads up to {@code count} records and commits. With {@code resets}, a group at home starts over
   * first.
   */
  String consume(String group, int count, boolean resets) throws Exception {
    Reader reader = readers.get(group);
    ModelSite site = reader == null ? home : reader.site;
    var log = site.read(name);
    long offset = kind == Kind.EXPIRED && log.isEmpty() ? endOffset(site) : 0;
    if (reader == null) {
      reader = new Reader();
      reader.site = site;
      readers.put(group, reader);
    } else if (resets && site == home) {
      reader.lastRead = 0;
    } else {
      offset = requirePosition(group, site, log);
    }
    for (var next :
        log.tailMap(offset).entrySet().stream()
            .filter(one -> !lost.contains(one.getValue()))
            .limit(count)
            .toList()) {
      offset = next.getKey() + 1;
      reader.lastRead = next.getValue();
    }
    reader.highestSinceCopy = Math.max(reader.highestSinceCopy, reader.lastRead);
    site.node.commit(group, name, offset);
    return "%s commits %d of %s in %s".formatted(group, offset, name, site.name);
  }

  private long endOffset(ModelSite site) throws Exception {
    TopicPartition partition = new TopicPartition(name, 0);
    return site.node
        .admin
        .listOffsets(Map.of(partition, OffsetSpec.latest()))
        .partitionResult(partition)
        .get()
        .offset();
  }

  private long requirePosition(String group, ModelSite site, NavigableMap<Long, Integer> log)
      throws Exception {
    long offset = site.node.committed(group, name);
    int lastRead = readers.get(group).lastRead;
    String who =
        "%s, at offset %d of %s in %s after reading %d,"
            .formatted(group, offset, name, site.name, lastRead);
    assertThat(offset).as("%s has no valid offset", who).isBetween(0L, endOffset(site));
    assertThat(log.headMap(offset).values())
        .as("%s skips", who)
        .allMatch(value -> value <= lastRead || lost.contains(value));
    assertThat(log.tailMap(offset).values())
        .as("%s is rewound", who)
        .allMatch(value -> value > lastRead || lost.contains(value));
    return offset;
  }

  /**
   * The site has every record once and in order, and the positions of the groups that read there or
   * at home.
   */
  void requireComplete(ModelSite site) throws Exception {
    var log = site.read(name);
    Map<Integer, Integer> latest = new HashMap<>();
    acknowledged.forEach(value -> latest.put(keyOf(value), value));
    // A lost record may have replaced a value.
    lost.forEach(
        value -> latest.computeIfPresent(keyOf(value), (key, kept) -> kept < value ? null : kept));
    List<Integer> values = log.values().stream().filter(value -> !lost.contains(value)).toList();
    assertThat(values)
        .as("%s in %s", name, site.name)
        .isSorted()
        .doesNotHaveDuplicates()
        .isSubsetOf(acknowledged);
    assertThat(latest.values())
        .as("the records that %s must have in %s", name, site.name)
        .isSubsetOf(values);
    for (var reader : readers.entrySet()) {
      if (reader.getValue().site == site || reader.getValue().site == home) {
        requirePosition(reader.getKey(), site, log);
      }
    }
  }

  void moveReader(String group, ModelSite site) {
    if (readers.containsKey(group)) {
      readers.get(group).site = site;
    }
  }

  void moveReadersHome() {
    readers.values().forEach(reader -> reader.site = home);
  }

  void switchSites() {
    ModelSite old = home;
    home = away;
    away = old;
    moveReadersHome();
  }

  void onOffsetsCopied() {
    readers.values().forEach(reader -> reader.highestSinceCopy = reader.lastRead);
  }

  /** A forced promotion may lose records and commits, but puts no group past what it has read. */
  void acceptLoss() throws Exception {
    mayHaveTwoWriters = true;
    var log = home.read(name);
    acknowledged.stream().filter(value -> !log.containsValue(value)).forEach(lost::add);
    acknowledged.removeAll(lost);
    for (var entry : readers.entrySet()) {
      Reader reader = entry.getValue();
      long offset = home.node.committed(entry.getKey(), name);
      if (offset < 0) {
        home.node.commit(entry.getKey(), name, 0);
      }
      reader.lastRead =
          log.headMap(offset).values().stream().filter(acknowledged::contains).reduce(0, Math::max);
      assertThat(reader.lastRead)
          .as("%s skips in %s", entry.getKey(), name)
          .isLessThanOrEqualTo(reader.highestSinceCopy);
    }
  }
}
