package dev.tidemark.server;

import java.util.List;

/**
 * The result of formatting.
 *
 * @param clusterId the cluster that the log directories belong to
 * @param folders the paths of all log directories
 * @param already whether all of them were formatted before
 * @param credentials how many SCRAM credentials were stored
 */
public record Formatted(String clusterId, List<String> folders, boolean already, int credentials) {}
