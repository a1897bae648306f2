package dev.tidemark.share;

import org.jspecify.annotations.Nullable;

/**
 * The records of one share partition that have reached their delivery limit, or whose dead letters
 * cannot be written. The component names are part of the wire format of replication snapshots.
 *
 * @param offset the first of them, which the remaining components describe
 * @param count how many there are
 * @param deadLetterTopic empty if the group has none
 * @param problem why that topic does not take the record; null if no attempt has failed
 */
public record StuckRecords(
    String group,
    String topic,
    int partition,
    long offset,
    long count,
    int deliveries,
    boolean rejected,
    String deadLetterTopic,
    @Nullable String problem) {}
