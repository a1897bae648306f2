package dev.tidemark.testkit.spi;

import dev.tidemark.testkit.Write;
import java.util.List;
import java.util.function.Consumer;

/**
 * All that is done to requests on their way to a broker and from it.
 *
 * @param faults for those of clients
 * @param holds for its own
 * @param histories hear of each write before its answer leaves, on the broker's thread
 */
public record Interception(
    List<RequestFault> faults,
    List<ReplicationHold> holds,
    List<Consumer<WithContent<Write>>> histories) {
  /** Nothing is. */
  public static final Interception NONE = new Interception(List.of(), List.of(), List.of());
}
