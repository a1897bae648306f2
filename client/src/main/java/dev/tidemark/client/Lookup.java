package dev.tidemark.client;

import java.time.Duration;
import java.util.Optional;

/**
 * The result of {@link KeyValueView#get}.
 *
 * @param value empty if the key was deleted or never written
 * @param token the last offset of the key's partition that the view has applied
 * @param staleness the view holds all records committed this long before the call; empty if unknown
 */
public record Lookup<V>(Optional<V> value, Token token, Optional<Duration> staleness) {}
