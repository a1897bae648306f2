package dev.tidemark.cli.records;

import picocli.CommandLine.Command;

/** {@code tidemark fence}. */
@Command(
    name = "fence",
    description = "Issues fencing tokens for resources outside the cluster.",
    subcommands = FenceAcquireCommand.class)
public final class FenceCommand {}
