package dev.tidemark.virtual;

import java.lang.reflect.Method;
import java.lang.reflect.Modifier;
import java.util.Arrays;
import java.util.List;
import java.util.Set;
import java.util.stream.Collectors;

/**
 * Interleaves one background task with other events, by pausing it before some of its port calls
 * and before its completion is queued.
 *
 * <p>A paused task stays on the stack while {@link Scheduler#pause} runs other events on top of it.
 * That needs no thread, so a run stays deterministic. But those events run on the same thread and
 * could enter a monitor that the task holds, so a task never pauses inside a synchronized method. A
 * synchronized block around a port call is not detected.
 */
final class BackgroundPauses {
  private static final long NS_PER_US = 1_000;

  /** Each task draws one of these as its chance to pause at a port call. */
  private static final List<Integer> PERCENTS = List.of(0, 2, 10, 50);

  /**
   * Each task draws one of these as its longest pause. Only long pauses let an election happen
   * during a task.
   */
  private static final List<Integer> MAX_PAUSES_US = List.of(200, 2_000, 20_000, 200_000);

  /** A task stops pausing once it has run this long. */
  private static final long MAX_TOTAL_NS = 400_000_000;

  private static final StackWalker STACK =
      StackWalker.getInstance(StackWalker.Option.RETAIN_CLASS_REFERENCE);

  private static final ClassValue<Set<String>> SYNCHRONIZED_METHODS =
      new ClassValue<>() {
        @Override
        protected Set<String> computeValue(Class<?> type) {
          return Arrays.stream(type.getDeclaredMethods())
              .filter(method -> Modifier.isSynchronized(method.getModifiers()))
              .map(Method::getName)
              .collect(Collectors.toUnmodifiableSet());
        }
      };

  private final Scheduler scheduler;
  private final SeededRandomness randomness;
  private final int percent;
  private final int maxPauseUs;
  private final long deadlineNs;

  BackgroundPauses(Scheduler scheduler, SeededRandomness randomness) {
    this.scheduler = scheduler;
    this.randomness = randomness;
    this.percent = PERCENTS.get(randomness.nextInt(PERCENTS.size()));
    this.maxPauseUs = MAX_PAUSES_US.get(randomness.nextInt(MAX_PAUSES_US.size()));
    this.deadlineNs = scheduler.nowNs() + MAX_TOTAL_NS;
  }

  /** How long the task pauses here; 0 if it does not. */
  long drawPauseNs() {
    return randomness.chance(percent)
            && scheduler.nowNs() < deadlineNs
            && scheduler.canPause()
            && !holdsMonitor()
        ? NS_PER_US * (1 + randomness.nextInt(maxPauseUs))
        : 0;
  }

  /**
   * Whether the task is inside a synchronized method. Ignores the JDK's stack frames, which differ
   * between JVMs.
   */
  private static boolean holdsMonitor() {
    return STACK.walk(frames ->
        frames
            .takeWhile(frame -> frame.getDeclaringClass() != Scheduler.class)
            .anyMatch(BackgroundPauses::isSynchronized));
  }

  private static boolean isSynchronized(StackWalker.StackFrame frame) {
    Set<String> names = SYNCHRONIZED_METHODS.get(frame.getDeclaringClass());
    return !names.isEmpty() // resolving a frame's method name is slow
        && !frame.getClassName().startsWith("java.")
        && names.contains(frame.getMethodName());
  }
}
