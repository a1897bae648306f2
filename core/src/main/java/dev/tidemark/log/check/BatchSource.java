package dev.tidemark.log.check;

import dev.tidemark.log.epoch.EpochStart;
import dev.tidemark.log.manifest.CompactionState;
import dev.tidemark.log.manifest.PurgeMark;
import java.util.List;

/**
 * The history of a log that supplies batches, and what those may lack. All component names, also
 * the nested ones, are part of the wire format.
 *
 * @param logBytes the size of its segments, without those that start below the log start offset
 */
public record BatchSource(
    List<EpochStart> epochs, CompactionState compaction, PurgeMark purged, long logBytes) {}
