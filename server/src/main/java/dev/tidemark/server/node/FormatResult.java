package dev.tidemark.server.node;

import java.util.List;

/**
 * The result of formatting.
 *
 * @param clusterId the cluster that the log directories belong to
 * @param logDirs the paths of all log directories
 * @param alreadyFormatted whether all of them were formatted before
 * @param credentials how many SCRAM credentials were stored
 */
public record FormatResult(
    String clusterId, List<String> logDirs, boolean alreadyFormatted, int credentials) {}
