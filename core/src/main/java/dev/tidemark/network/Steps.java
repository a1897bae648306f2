package dev.tidemark.network;

import dev.tidemark.protocol.RequestSlices;
import java.util.List;
import java.util.function.Consumer;
import org.apache.kafka.common.protocol.ApiMessage;

/** Spreads a request's work on many entries over events, so that its shard serves others too. */
public final class Steps {
  /** An entry may take eight ACL checks of 10 microseconds each. */
  private static final int ENTRIES_PER_STEP = 250;

  private Steps() {}

  /** Answers with a listing of so many entries, after the checks that its access rule needs. */
  public static void answer(Request request, ApiMessage listing, int entries) {
    if (entries <= RequestSlices.MAX_ENTRIES) {
      request.answer(listing);
      return;
    }
    request.goOnWith(
        entries,
        () ->
            forEach(
                request,
                request.checksAheadOf(listing),
                Runnable::run,
                () -> request.answer(listing)));
  }

  /**
   * Passes each entry to {@code action}, in order, and then runs {@code then}. Up to {@link
   * RequestSlices#MAX_ENTRIES} entries, all of that happens at once. Beyond, each step and {@code
   * then} get an event of their own, and an exception fails the request.
   */
  public static <T> void forEach(
      Request request, List<T> entries, Consumer<T> action, Runnable then) {
    step(request, entries, 0, action, then);
  }

  private static <T> void step(
      Request request, List<T> entries, int from, Consumer<T> action, Runnable then) {
    int to = Math.min(entries.size(), from + ENTRIES_PER_STEP);
    request.goOnWith(
        entries.size(),
        () -> {
          entries.subList(from, to).forEach(action);
          if (to < entries.size()) {
            step(request, entries, to, action, then);
          } else {
            request.goOnWith(entries.size(), then);
          }
        });
  }
}
