package dev.tidemark.link;

import java.util.List;

/**
 * The state of the work that copies a link's topics, configs and group offsets. The component names
 * are part of the wire format.
 *
 * @param problems what has failed or was skipped, and has not succeeded since, each with its remedy
 * @param offsetsAgeMs how long ago the copied group offsets were read at the source; -1 if none
 *     were
 */
public record SyncStatus(String link, List<String> problems, long offsetsAgeMs) {}
