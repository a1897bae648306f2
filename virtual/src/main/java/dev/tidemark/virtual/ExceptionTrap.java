package dev.tidemark.virtual;

import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;

/**
 * Throws once from a port call, to simulate a bug there. It first skips a number of distinct call
 * sites, so that the few sites on the hot path do not get nearly all exceptions.
 */
public final class ExceptionTrap {
  /** The number of innermost frames that identify a call site. */
  private static final int SITE_FRAMES = 6;

  /** Stack walks are slow, so the trap throws after this many calls at the latest. */
  private static final int MAX_CALLS = 1_500;

  private static final StackWalker STACK = StackWalker.getInstance();

  private final PortCall call;
  private final boolean inBackground;
  private final Predicate<SimShard> shards;
  private final int sitesToPass;
  private final Set<List<String>> passed = new HashSet<>();
  private String within = "";
  private int calls;
  private @Nullable InjectedException thrown;

  /** The exception that a trap throws. */
  public static final class InjectedException extends RuntimeException {
    private static final long serialVersionUID = 1;

    InjectedException(String site) {
      super("injected at " + site);
    }
  }

  /**
   * A trap for {@link SimNode#setTrap}.
   *
   * @param inBackground whether it applies to the shards' background tasks or to their events
   */
  public ExceptionTrap(
      PortCall call, boolean inBackground, Predicate<SimShard> shards, int sitesToPass) {
    this.call = call;
    this.inBackground = inBackground;
    this.shards = shards;
    this.sitesToPass = sitesToPass;
  }

  /** A trap for the first such call that an event makes from the class with this simple name. */
  public static ExceptionTrap within(String className, PortCall call) {
    ExceptionTrap trap = new ExceptionTrap(call, false, shard -> true, 0);
    trap.within = className + ".java";
    return trap;
  }

  /** Null until it has thrown. */
  public @Nullable InjectedException thrown() {
    return thrown;
  }

  /** Makes the next matching call throw. */
  public void throwOnNextCall() {
    calls = MAX_CALLS;
  }

  /** The exception to throw from this call, or null. */
  @Nullable InjectedException onCall(SimShard shard, boolean isBackground, PortCall actual) {
    if (thrown != null || actual != call || isBackground != inBackground || !shards.test(shard)) {
      return null;
    }
    List<String> site = callSite();
    if (!String.join(" ", site).contains(within)) {
      return null;
    }
    if (++calls > MAX_CALLS || (passed.add(site) && passed.size() > sitesToPass)) {
      thrown = new InjectedException(shard.name() + " " + call + " " + String.join(" < ", site));
    }
    return thrown;
  }

  /** The JDK's frames are left out, because they differ between JVMs. */
  private static List<String> callSite() {
    return STACK.walk(
        frames ->
            frames
                .takeWhile(frame -> !frame.getClassName().equals(Scheduler.class.getName()))
                .filter(frame -> frame.getClassName().startsWith("dev.tidemark."))
                .filter(frame -> !frame.getClassName().startsWith("dev.tidemark.virtual."))
                .limit(SITE_FRAMES)
                .map(frame -> frame.getFileName() + ":" + frame.getLineNumber())
                .toList());
  }
}
