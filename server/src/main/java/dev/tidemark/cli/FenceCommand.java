package dev.tidemark.cli;

import picocli.CommandLine.Command;

/** {@code tidemark fence}. */
@Command(
    name = "fence",
    description = "Issues fencing tokens for resources outside the cluster.",
    subcommands = FenceAcquireCommand.class)
final class FenceCommand {}
