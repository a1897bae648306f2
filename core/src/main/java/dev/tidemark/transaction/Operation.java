package dev.tidemark.transaction;

import dev.tidemark.env.Timers;
import org.apache.kafka.common.protocol.Errors;
import org.jspecify.annotations.Nullable;

/** A request for one transactional id, from its arrival to its only response. */
final class Operation {
  /** Receives the result. */
  @FunctionalInterface
  interface Callback {
    /** {@code record} is the state after the request, or null if it failed. */
    void onResult(Errors error, @Nullable TransactionRecord record);
  }

  private final Transition.Rule rule;
  private final boolean sharesResponse;
  private final Callback callback;
  private Timers.@Nullable Timer timer;
  private long newProducerId = ProducerIdentity.NONE;
  private boolean done;

  Operation(Transition.Rule rule, Callback callback) {
    this(rule, false, callback);
  }

  Operation(Transition.Rule rule, boolean sharesResponse, Callback callback) {
    this.sharesResponse = sharesResponse;
    this.rule = rule;
    this.callback = callback;
  }

  Transition decide(@Nullable TransactionRecord current, long nowMs) {
    return rule.decide(current, newProducerId, nowMs);
  }

  /** Offers an unused producer id to the next decision; -1 withdraws it. */
  void offerProducerId(long id) {
    newProducerId = id;
  }

  /** Replaces the timer that ends this operation's wait. */
  void waitUntil(Timers.@Nullable Timer next) {
    if (timer != null) {
      timer.cancel();
    }
    timer = next;
  }

  /** Whether the results of other transactional ids wait for this one's. */
  boolean sharesResponse() {
    return sharesResponse;
  }

  boolean isDone() {
    return done;
  }

  void fail(Errors error) {
    complete(error, null);
  }

  /** Has no effect after the first result. */
  void complete(Errors error, @Nullable TransactionRecord record) {
    if (!done) {
      done = true;
      waitUntil(null);
      callback.onResult(error, error == Errors.NONE ? record : null);
    }
  }
}
