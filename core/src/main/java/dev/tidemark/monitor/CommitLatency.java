package dev.tidemark.monitor;

/**
 * The time from append to commit per batch. Quantiles cover the last one to two minutes; count and
 * sum cover the time since startup.
 */
public record CommitLatency(double p50Ms, double p99Ms, double p999Ms, long count, double sumMs) {}
