package dev.tidemark.testkit.spi;

import dev.tidemark.testkit.Write;
import java.util.List;
import java.util.function.Consumer;

/**
 * The faults, holds and histories that apply to a broker's requests.
 *
 * @param faults apply to client requests
 * @param holds apply to the broker's own requests
 * @param histories receive each write before its response is sent, on the broker's thread
 */
public record Interception(
    List<RequestFault> faults,
    List<ReplicationHold> holds,
    List<Consumer<WithContent<Write>>> histories) {
  /** Intercepts nothing. */
  public static final Interception NONE = new Interception(List.of(), List.of(), List.of());
}
