package dev.tidemark.server.link;

import static dev.tidemark.server.link.GroupOffsets.filter;
import static dev.tidemark.server.link.GroupOffsets.offsetOf;
import static java.util.Objects.requireNonNull;

import dev.tidemark.link.OffsetSync;
import dev.tidemark.protocol.TopicLink;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.util.Collection;
import java.util.HashMap;
import java.util.HashSet;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.UUID;
import java.util.function.Predicate;
import java.util.stream.Collectors;
import org.apache.kafka.clients.consumer.OffsetAndMetadata;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.Uuid;

/**
 * Remembers which local offsets are copies of the source's, across restarts and for the commands.
 *
 * <p>An offset's own metadata belongs to its application. So the link has a group of its own, whose
 * metadata for a partition lists a fingerprint of each copy's group and offset. A consumer's commit
 * here no longer matches. A fingerprint that is lost only keeps that offset from moving down, and
 * returns when both clusters agree again.
 */
public final class OffsetLedger {
  static final String PREFIX = "__tidemark-link-";
  private static final int GROUP_CHARS = 5;
  private static final int FINGERPRINT_CHARS = GROUP_CHARS + 4;

  /** Fits the default of {@code offset.metadata.max.bytes}. */
  private static final int MAX_FINGERPRINTS = 4096 / FINGERPRINT_CHARS;

  /** Each failed commit leaves its announcement behind. */
  private static final int MAX_FINGERPRINTS_PER_GROUP = 4;

  /** Keeps a commit below the size limit of a batch. */
  private static final int MAX_PARTITIONS_PER_COMMIT = 200;

  private final GroupOffsets local;
  private final String group;
  private final SortedMap<String, IOException> failures = new TreeMap<>();
  private Map<OffsetSync.Key, OffsetAndMetadata> stored = Map.of();
  private final Map<TopicPartition, Set<String>> fingerprints = new HashMap<>();

  /** Reads the ledger. One that cannot be read counts as empty, and is not written. */
  public OffsetLedger(GroupOffsets local, String link) throws InterruptedException {
    this.local = local;
    this.group = groupOf(link);
    read();
  }

  private void read() throws InterruptedException {
    fingerprints.clear();
    stored = local.read(List.of(group), topic -> true, false, failures);
    stored.forEach((key, entry) -> fingerprints.put(key.partition(), parse(entry.metadata())));
  }

  /** The group that holds a link's ledger. */
  public static String groupOf(String link) {
    return PREFIX + link;
  }

  private static Set<String> parse(String text) {
    Set<String> all = new LinkedHashSet<>();
    for (int end = FINGERPRINT_CHARS; end <= text.length(); end += FINGERPRINT_CHARS) {
      all.add(text.substring(end - FINGERPRINT_CHARS, end));
    }
    return all;
  }

  private static String fingerprint(String group, long offset) {
    return hash(group, GROUP_CHARS) + hash(offset + ":" + group, FINGERPRINT_CHARS - GROUP_CHARS);
  }

  private static String hash(String text, int chars) {
    UUID hash = UUID.nameUUIDFromBytes(text.getBytes(StandardCharsets.UTF_8));
    return new Uuid(hash.getMostSignificantBits(), 0).toString().substring(0, chars);
  }

  public boolean isCopy(OffsetSync.Key key, long offset) {
    return fingerprints
        .getOrDefault(key.partition(), Set.of())
        .contains(fingerprint(key.group(), offset));
  }

  /**
   * Call before committing copies, so that none passes for a consumer's commit after a crash. Takes
   * only free space, since it must not evict the fingerprint of an existing copy.
   */
  void announce(Map<OffsetSync.Key, OffsetAndMetadata> copies) throws InterruptedException {
    store(copies, false);
  }

  /** Stores that these offsets are copies, and that their groups' earlier ones no longer are. */
  public void record(Map<OffsetSync.Key, OffsetAndMetadata> copies) throws InterruptedException {
    store(copies, true);
  }

  /** Returns whether the partition's entry has changed. */
  private boolean add(OffsetSync.Key key, long offset, boolean replaces) {
    String added = fingerprint(key.group(), offset);
    Set<String> known = fingerprints.computeIfAbsent(key.partition(), any -> new LinkedHashSet<>());
    Predicate<String> isEarlier =
        one -> one.regionMatches(0, added, 0, GROUP_CHARS) && !one.equals(added);
    if (!replaces) {
      return known.size() < MAX_FINGERPRINTS
          && known.stream().filter(isEarlier).count() < MAX_FINGERPRINTS_PER_GROUP
          && known.add(added);
    }
    boolean hasRemoved = known.removeIf(isEarlier);
    return known.add(added) || hasRemoved;
  }

  private void store(Map<OffsetSync.Key, OffsetAndMetadata> copies, boolean replaces)
      throws InterruptedException {
    var news = filter(copies, key -> add(key, offsetOf(copies, key), replaces));
    if (news.isEmpty()) {
      return;
    }
    read(); // the broker and a command may both write
    Set<TopicPartition> changed = new HashSet<>();
    news.forEach((key, copy) -> {
      if (add(key, copy.offset(), replaces)) {
        changed.add(key.partition());
      }
    });
    // With the highest offset, the ledger's group shows no more lag than any real one.
    Map<TopicPartition, Long> highest = new HashMap<>();
    copies.forEach((key, copy) -> highest.merge(key.partition(), copy.offset(), Math::max));
    Map<OffsetSync.Key, OffsetAndMetadata> batch = new HashMap<>();
    for (var rest = changed.iterator(); rest.hasNext() && failures.isEmpty(); ) {
      TopicPartition partition = rest.next();
      Set<String> known = requireNonNull(fingerprints.get(partition));
      String newest =
          known.stream()
              .skip(Math.max(0, known.size() - MAX_FINGERPRINTS))
              .collect(Collectors.joining());
      batch.put(
          new OffsetSync.Key(group, partition),
          new OffsetAndMetadata(requireNonNull(highest.get(partition)), newest));
      if (batch.size() == MAX_PARTITIONS_PER_COMMIT || !rest.hasNext()) {
        failures.putAll(local.commit(batch));
        batch.clear();
      }
    }
  }

  /** Forgets the promoted topics, in which the ledger's group would show a growing lag. */
  void retain(Set<String> mirrors) throws IOException, InterruptedException {
    var others = filter(stored, key -> !mirrors.contains(key.partition().topic()));
    if (others.isEmpty()) {
      return;
    }
    // A reversal writes its entries while its topics are fenced.
    var topics =
        TopicFacts.describe(
            local.admin(),
            local.side(),
            others.keySet().stream()
                .map(key -> key.partition().topic())
                .collect(Collectors.toSet()),
            denial -> {});
    topics.values().removeIf(topic -> topic.link().state() != TopicLink.State.WRITABLE);
    Map<OffsetSync.Key, OffsetAndMetadata> batch = new HashMap<>();
    others.entrySet().stream()
        .filter(one -> topics.containsKey(one.getKey().partition().topic()))
        .limit(MAX_PARTITIONS_PER_COMMIT)
        .forEach(one -> batch.put(one.getKey(), one.getValue()));
    failures.putAll(local.delete(batch));
  }

  /** Why the ledger could not be read or written. */
  public Collection<IOException> failures() {
    return failures.values();
  }
}
