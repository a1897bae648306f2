package dev.tidemark.server.node;

import dev.tidemark.config.ClusterConfig;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * How to format log directories.
 *
 * @param clusterId null to use the id in the formatted directories, or else a new one
 * @param voters how the initial voters are chosen
 * @param initialControllers {@code ID@HOST:PORT:DIRECTORY_ID,…}; empty unless {@code voters} is
 *     {@link Voters#LISTED}
 * @param scram the initial SCRAM users of a new cluster, in the syntax of {@code --add-scram}
 */
public record FormatOptions(
    @Nullable String clusterId, Voters voters, String initialControllers, List<String> scram) {
  /** Creates options without SCRAM users. */
  public FormatOptions(@Nullable String clusterId, Voters voters, String initialControllers) {
    this(clusterId, voters, initialControllers, List.of());
  }

  /** Returns a copy with users such as {@code SCRAM-SHA-256=[name=alice,password=secret]}. */
  public FormatOptions withScram(List<String> users) {
    return new FormatOptions(clusterId, voters, initialControllers, List.copyOf(users));
  }

  /** Whether the node would help to start a cluster, rather than only join one. */
  public boolean makesInitialVoter(ClusterConfig cluster) {
    return cluster.isController() && !(voters == Voters.NONE && cluster.staticVoters().isEmpty());
  }

  /** Omits the SCRAM users, which include passwords. */
  @Override
  public String toString() {
    return "FormatOptions[%s, %s, %s]".formatted(clusterId, voters, initialControllers);
  }

  /** How the initial voters are chosen. */
  public enum Voters {
    /** Derived from the node's configs. */
    DEFAULT,
    /** This node is the only voter. */
    STANDALONE,
    /**
     * The voters are listed in {@code initialControllers}, which must be the same on every
     * controller.
     */
    LISTED,
    /** The node joins an existing quorum. */
    NONE
  }

  /** Keeps the cluster id of formatted directories, or else creates a new cluster. */
  public static final FormatOptions DEFAULTS = new FormatOptions(null, Voters.DEFAULT, "");
}
