package dev.tidemark.monitor;

/**
 * How fast the volume of a log directory fills. The component names are part of the wire format.
 *
 * @param bytesPerSecond over the last minute; negative if space was freed
 * @param grownBytes over the last quarter of an hour
 */
public record DiskTrend(String logDir, long bytesPerSecond, long grownBytes) {}
