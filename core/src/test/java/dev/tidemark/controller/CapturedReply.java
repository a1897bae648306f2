package dev.tidemark.controller;

import dev.tidemark.env.Reply;
import java.util.Objects;
import org.jspecify.annotations.Nullable;

/** Captures a reply for a test to inspect. */
final class CapturedReply<T> implements Reply<T> {
  @Nullable T result;
  @Nullable Throwable failure;

  @Override
  public void succeed(T value) {
    result = value;
  }

  @Override
  public void fail(Throwable cause) {
    failure = cause;
  }

  boolean isDone() {
    return result != null || failure != null;
  }

  T get() {
    return Objects.requireNonNull(result, () -> "no answer; failure: " + failure);
  }
}
