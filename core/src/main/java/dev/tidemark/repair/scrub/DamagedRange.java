package dev.tidemark.repair.scrub;

import dev.tidemark.log.check.Damage;

/**
 * Damage that the scrubber could not repair yet. Component names are part of the wire format.
 *
 * @param attempts the number of failed repairs
 */
public record DamagedRange(String topic, int partition, Damage damage, int attempts) {}
