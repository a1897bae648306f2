package dev.tidemark.transaction;

import dev.tidemark.env.Timers;
import org.apache.kafka.common.protocol.Errors;
import org.jspecify.annotations.Nullable;

/** A request for one transactional id, from its arrival to its only response. */
final class Operation {
  /** Receives the result. */
  @FunctionalInterface
  interface Callback {
    /**
     * Receives the error and {@code record}, the state after the request. The record is null if the
     * request failed.
     */
    void onResult(Errors error, @Nullable TransactionRecord record);
  }

  private final Transition.Rule rule;
  private final boolean sharesResponse;
  private final Callback callback;
  private Timers.@Nullable Timer timer;
  private long newProducerId = ProducerIdentity.NONE;
  private String client = "";
  private boolean done;

  Operation(Transition.Rule rule, Callback callback) {
    this(rule, false, callback);
  }

  Operation(Transition.Rule rule, boolean sharesResponse, Callback callback) {
    this.sharesResponse = sharesResponse;
    this.rule = rule;
    this.callback = callback;
  }

  /** Names the client that is charged if this operation creates the transactional id. */
  Operation from(String sender) {
    client = sender;
    return this;
  }

  String client() {
    return client;
  }

  Transition decide(@Nullable TransactionRecord current, long nowMs) {
    return rule.decide(current, newProducerId, nowMs);
  }

  /** Gives the next call of {@link #decide} an unused producer id; -1 clears it. */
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

  /**
   * Whether this operation shares a response with other transactional ids, so that their results
   * wait for it.
   */
  boolean sharesResponse() {
    return sharesResponse;
  }

  boolean isDone() {
    return done;
  }

  void fail(Errors error) {
    complete(error, null);
  }

  /** Reports the result to the callback. Later calls have no effect. */
  void complete(Errors error, @Nullable TransactionRecord record) {
    if (!done) {
      done = true;
      waitUntil(null);
      callback.onResult(error, error == Errors.NONE ? record : null);
    }
  }
}
