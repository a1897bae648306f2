package dev.tidemark.shard;

import java.util.function.Consumer;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/**
 * The rule for exceptions, and the core's place for catching them broadly.
 *
 * <p><b>An exception may stop only where nothing is left half changed.</b> Before state has
 * changed, it becomes an error result. Afterwards the change is undone, or the owner of the state
 * fails: a request, a connection, a replica, a coordinator's partition or a background job. Code
 * that holds no such state catches nothing. An exception that no owner stops ends its event, and
 * the node reports that it needs a restart.
 *
 * <ul>
 *   <li>Bad input or a bad disk may make the step fail: {@link #tryGet}, {@link #tryRun}.
 *   <li>The step belongs to one owner, and its caller can continue: {@link #contain}.
 *   <li>The step changes an owner's state for a caller that cannot continue: {@link #change}.
 *   <li>The caller has set a flag or acquired a resource for the step: {@link #runOrUndo}.
 *   <li>Independent listeners wait for one result: {@link #notifyEach}.
 *   <li>No owner can recover, but a caller would stop the exception: {@link #escalate}.
 * </ul>
 *
 * <p>The methods that stop an exception also stop a {@link StackOverflowError}, which deeply nested
 * input can cause. No method stops any other {@link Error}. A call may allocate its lambdas, so
 * make it per batch or request, never per record.
 */
public final class Failures {
  private Failures() {}

  /** A step without a result. */
  @FunctionalInterface
  public interface Step<E extends Exception> {
    void run() throws E;
  }

  /** A step with a result. */
  @FunctionalInterface
  public interface Call<T extends @Nullable Object, E extends Exception> {
    T get() throws E;
  }

  /**
   * Runs code, such as Kafka's parsers, that rejects bad input with any unchecked exception. That
   * is not reported as a bug. {@code onRejected} returns a substitute or throws a specific error.
   */
  public static <T extends @Nullable Object, E extends Exception> T tryGet(
      Call<T, E> call, Function<RuntimeException, T> onRejected) throws E {
    try {
      return call.get();
    } catch (RuntimeException e) {
      return onRejected.apply(e);
    } catch (StackOverflowError e) {
      return onRejected.apply(asException(e));
    }
  }

  /**
   * Like {@link #tryGet}, but also stops checked exceptions. {@code onFailure} must log the
   * exception or pass it on. Returns whether the step completed.
   */
  public static boolean tryRun(Step<?> step, Consumer<Exception> onFailure) {
    try {
      step.run();
      return true;
    } catch (Exception e) {
      onFailure.accept(e);
    } catch (StackOverflowError e) {
      onFailure.accept(asException(e));
    }
    return false;
  }

  /** Like {@link #tryRun}, with a result, for which {@code onFailure} returns a substitute. */
  public static <T extends @Nullable Object> T getOrElse(
      Call<T, Exception> call, Function<Exception, T> onFailure) {
    try {
      return call.get();
    } catch (StackOverflowError e) {
      return onFailure.apply(asException(e));
    } catch (Exception e) {
      return onFailure.apply(e);
    }
  }

  /**
   * Runs a step of one owner. An exception goes to {@link BugReports}, fails that owner, and stops
   * here. Returns whether the step completed.
   */
  public static boolean contain(Runnable step, Consumer<RuntimeException> failOwner) {
    RuntimeException failure;
    try {
      step.run();
      return true;
    } catch (RuntimeException e) {
      failure = e;
    } catch (StackOverflowError e) {
      failure = asException(e);
    }
    BugReports.report(failure);
    failOwner.accept(failure);
    return false;
  }

  /** Like {@link #contain}, with a result, for which {@code failOwner} returns a substitute. */
  public static <T> T containAndGet(
      Call<T, RuntimeException> call, Function<RuntimeException, T> failOwner) {
    return tryGet(
        call,
        failure -> {
          BugReports.report(failure);
          return failOwner.apply(failure);
        });
  }

  /**
   * Changes an owner's state. An unchecked exception fails or restarts that owner, and is rethrown.
   * A checked exception is part of the step's contract, and leaves the owner alone.
   */
  public static <E extends Exception> void change(
      Step<E> step, Consumer<RuntimeException> failOwner) throws E {
    try {
      step.run();
    } catch (RuntimeException e) {
      failOwner.accept(e);
      throw e;
    }
  }

  /** Like {@link #change}, with a result. */
  public static <T extends @Nullable Object, E extends Exception> T changeAndGet(
      Call<T, E> call, Consumer<RuntimeException> failOwner) throws E {
    try {
      return call.get();
    } catch (RuntimeException e) {
      failOwner.accept(e);
      throw e;
    }
  }

  /**
   * Runs {@code undo} if the step throws anything, and then rethrows that, even if undoing fails.
   */
  public static <E extends Exception> void runOrUndo(Step<E> step, Step<?> undo) throws E {
    boolean _ =
        getOrUndo(
            () -> {
              step.run();
              return true;
            },
            undo);
  }

  /** Like {@link #runOrUndo}, with a result. */
  public static <T extends @Nullable Object, E extends Exception> T getOrUndo(
      Call<T, E> call, Step<?> undo) throws E {
    try {
      return call.get();
    } catch (Throwable e) {
      tryRun(undo, later -> suppress(e, later));
      throw e;
    }
  }

  /** Notifies every listener, and then throws the first exception, with the others suppressed. */
  public static <T> void notifyEach(Iterable<? extends T> listeners, Consumer<T> notification) {
    RuntimeException first = null;
    for (T listener : listeners) {
      try {
        notification.accept(listener);
      } catch (RuntimeException e) {
        first = first == null ? e : first;
        suppress(first, e);
      }
    }
    if (first != null) {
      throw first;
    }
  }

  /** Throws the step's exception from a new event, where no request or future can stop it. */
  public static void escalate(Runnable step, Consumer<Runnable> events) {
    try {
      step.run();
    } catch (RuntimeException e) {
      events.accept(() -> ShardCalls.rethrow(e));
    }
  }

  private static void suppress(Throwable first, Throwable later) {
    if (!first.equals(later)) {
      first.addSuppressed(later);
    }
  }

  private static RuntimeException asException(StackOverflowError overflow) {
    RuntimeException wrapped = new IllegalStateException(overflow);
    wrapped.setStackTrace(overflow.getStackTrace());
    return wrapped;
  }
}
