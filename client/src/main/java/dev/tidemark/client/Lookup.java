package dev.tidemark.client;

import java.time.Duration;
import java.util.Optional;

/**
 * The result of {@link KeyValueView#get}.
 *
 * @param value empty if the key was deleted or never written
 * @param token the token of the last offset that the view has applied in the key's partition
 * @param staleness an upper bound: the view holds all records committed at least this long before
 *     the call; empty if unknown
 */
public record Lookup<V>(Optional<V> value, Token token, Optional<Duration> staleness) {}
