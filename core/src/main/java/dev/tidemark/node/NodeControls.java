package dev.tidemark.node;

import dev.tidemark.env.ConnectionBounds;
import dev.tidemark.env.LogLevels;

/**
 * The parts of the process that a broker's dynamic configs change.
 *
 * @param connectionBounds the connection limits
 */
public record NodeControls(LogLevels logLevels, ConnectionBounds connectionBounds) {
  /** Controls that do nothing, for a broker that has no process of its own. */
  public static NodeControls none() {
    return new NodeControls(LogLevels.none(), ConnectionBounds.none());
  }
}
