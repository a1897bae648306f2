package dev.tidemark.server.link;

import static java.util.Objects.requireNonNull;

import dev.tidemark.link.OffsetSync;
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
  private static final int FINGERPRINT_CHARS = 6;

  /** Fits the default of {@code offset.metadata.max.bytes}. */
  private static final int MAX_FINGERPRINTS = 4096 / FINGERPRINT_CHARS;

  /** Keeps a commit below the size limit of a batch. */
  private static final int MAX_PARTITIONS_PER_COMMIT = 200;

  private final GroupOffsets local;
  private final String group;
  private final SortedMap<String, IOException> failures = new TreeMap<>();
  private final Map<OffsetSync.Key, OffsetAndMetadata> stored;
  private final Map<TopicPartition, Set<String>> fingerprints = new HashMap<>();

  /** Reads the ledger. One that cannot be read counts as empty, and is not written. */
  OffsetLedger(GroupOffsets local, String link) throws InterruptedException {
    this.local = local;
    this.group = groupOf(link);
    this.stored = local.read(List.of(group), topic -> true, false, failures);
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
    UUID hash = UUID.nameUUIDFromBytes((offset + ":" + group).getBytes(StandardCharsets.UTF_8));
    return new Uuid(hash.getMostSignificantBits(), 0).toString().substring(0, FINGERPRINT_CHARS);
  }

  boolean isCopy(OffsetSync.Key key, long offset) {
    return fingerprints
        .getOrDefault(key.partition(), Set.of())
        .contains(fingerprint(key.group(), offset));
  }

  /** Stores that {@code copies} have replaced the offsets with the same keys in {@code before}. */
  void record(
      Map<OffsetSync.Key, OffsetAndMetadata> copies, Map<OffsetSync.Key, OffsetAndMetadata> before)
      throws InterruptedException {
    Set<TopicPartition> changed = new HashSet<>();
    // With the highest offset, the ledger's group shows no more lag than any real one.
    Map<TopicPartition, Long> highest = new HashMap<>();
    copies.forEach(
        (key, copy) -> {
          highest.merge(key.partition(), copy.offset(), Math::max);
          if (!isCopy(key, copy.offset())) {
            Set<String> known =
                fingerprints.computeIfAbsent(key.partition(), any -> new LinkedHashSet<>());
            known.remove(fingerprint(key.group(), GroupOffsets.offsetOf(before, key)));
            known.add(fingerprint(key.group(), copy.offset()));
            changed.add(key.partition());
          }
        });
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

  /** Forgets other topics than these, in which the ledger's group would show a growing lag. */
  void retain(Set<String> topics) throws InterruptedException {
    Map<OffsetSync.Key, OffsetAndMetadata> batch = new HashMap<>();
    stored.entrySet().stream()
        .filter(one -> !topics.contains(one.getKey().partition().topic()))
        .limit(MAX_PARTITIONS_PER_COMMIT)
        .forEach(one -> batch.put(one.getKey(), one.getValue()));
    failures.putAll(local.delete(batch));
  }

  /** Why the ledger could not be read or written. */
  Collection<IOException> failures() {
    return failures.values();
  }
}
