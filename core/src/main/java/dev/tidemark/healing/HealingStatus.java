package dev.tidemark.healing;

import dev.tidemark.metadata.HealingConfig;
import java.util.List;

/**
 * What healing does, and why. The component names are part of the wire format.
 *
 * @param state {@link #IDLE}, {@link #WAITING}, {@link #MOVING}, {@link #BLOCKED} or {@link #OFF}
 * @param obstacles what healing cannot do without an operator, each with its remedy
 * @param actions the latest moves that this broker has started, oldest first
 */
public record HealingStatus(
    String state, String reason, List<String> obstacles, List<Action> actions) {
  public static final String IDLE = "idle";
  public static final String WAITING = "waiting";
  public static final String MOVING = "moving";
  public static final String BLOCKED = "blocked";
  public static final String OFF = "off";

  /** The status while healing is off. Topics gain replicas even then, which has its obstacles. */
  public static HealingStatus off(List<String> obstacles) {
    return new HealingStatus(
        OFF,
        "in a cluster of several nodes, turn it on with 'tidemark config set --cluster "
            + HealingConfig.ENABLE
            + "=true'",
        obstacles,
        List.of());
  }

  /** Moves that were started together, for one reason. */
  public record Action(long timestampMs, int partitions, long bytes, String reason) {}
}
