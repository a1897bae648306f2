package dev.tidemark.network;

import dev.tidemark.protocol.request.RequestSlices;
import java.util.List;
import java.util.function.Consumer;
import org.apache.kafka.common.protocol.ApiMessage;

/**
 * Splits a request's work on many entries into several events, so that the shard can serve other
 * requests in between.
 */
public final class Steps {
  /** Small, because one entry may need eight ACL checks of 10 microseconds each. */
  private static final int ENTRIES_PER_STEP = 250;

  private Steps() {}

  /**
   * Responds with a listing of {@code entries} entries, after running its access rule's prechecks.
   */
  public static void respond(Request request, ApiMessage listing, int entries) {
    if (entries <= RequestSlices.MAX_ENTRIES) {
      request.respond(listing);
      return;
    }
    request.runOrDefer(
        entries,
        () ->
            forEach(
                request,
                request.prechecksFor(listing),
                Runnable::run,
                () -> request.respond(listing)));
  }

  /**
   * Passes each entry to {@code action}, in order, and then runs {@code then}. For up to {@link
   * RequestSlices#MAX_ENTRIES} entries, everything runs in the current event. For more, each step
   * and {@code then} run in separate events, and an exception fails the request.
   */
  public static <T> void forEach(
      Request request, List<T> entries, Consumer<T> action, Runnable then) {
    step(request, entries, 0, action, then);
  }

  private static <T> void step(
      Request request, List<T> entries, int from, Consumer<T> action, Runnable then) {
    int to = Math.min(entries.size(), from + ENTRIES_PER_STEP);
    request.runOrDefer(
        entries.size(),
        () -> {
          entries.subList(from, to).forEach(action);
          if (to < entries.size()) {
            step(request, entries, to, action, then);
          } else {
            request.runOrDefer(entries.size(), then);
          }
        });
  }
}
