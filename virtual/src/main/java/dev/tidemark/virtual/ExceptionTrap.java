package dev.tidemark.virtual;

import java.lang.StackWalker.StackFrame;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;

/**
 * Throws once from a port call, to simulate a bug there. The trap first lets a number of distinct
 * call sites pass; otherwise nearly all exceptions would hit the few sites on the hot path.
 */
public final class ExceptionTrap {
  /** The number of innermost frames that identify a call site. */
  private static final int SITE_FRAMES = 6;

  /** A test names the class that starts a call, which may lie further out. */
  private static final int CLASS_FRAMES = 8;

  /** Stack walks are slow, so after this many the trap throws at once or gives up. */
  private static final int MAX_WALKS = 1_500;

  private static final StackWalker STACK = StackWalker.getInstance();

  private final PortCall call;
  private final boolean inBackground;
  private final Predicate<SimShard> shards;
  private final int sitesToPass;
  private final Set<List<String>> passed = new HashSet<>();
  private @Nullable Predicate<StackFrame> within;
  private @Nullable List<String> onlySite;
  private List<String> lastSite = List.of();
  private int maxWalks = MAX_WALKS;
  private int depth = SITE_FRAMES;
  private int walks;
  private boolean isHurried;
  private @Nullable InjectedException thrown;

  /** Drops the frames that the core's {@code Failures} adds, which would use up a site's depth. */
  private static final class WithoutGuards implements Predicate<StackFrame> {
    private boolean afterLambda;
    private boolean afterGuard;

    @Override
    public boolean test(StackFrame frame) {
      if (frame.getClassName().equals("dev.tidemark.shard.Failures")) {
        afterGuard = true;
        return false;
      }
      boolean repeatsLambda = afterGuard && afterLambda; // the method that declares the step
      afterGuard = false;
      afterLambda = frame.getMethodName().startsWith("lambda$");
      return !repeatsLambda;
    }
  }

  /** The exception that a trap throws. */
  public static final class InjectedException extends RuntimeException {
    private static final long serialVersionUID = 1;

    InjectedException(String site) {
      super("injected at " + site);
    }
  }

  /**
   * Creates a trap for {@link SimNode#setTrap}.
   *
   * @param inBackground true to throw in the shards' background tasks, false to throw in their
   *     events
   */
  public ExceptionTrap(
      PortCall call, boolean inBackground, Predicate<SimShard> shards, int sitesToPass) {
    this.call = call;
    this.inBackground = inBackground;
    this.shards = shards;
    this.sitesToPass = sitesToPass;
  }

  /**
   * A trap that throws the first time a shard's event makes {@code call} from the class with this
   * simple name.
   */
  public static ExceptionTrap within(String className, PortCall call) {
    ExceptionTrap trap = new ExceptionTrap(call, false, shard -> true, 0);
    trap.within = frame -> (className + ".java").equals(frame.getFileName());
    trap.maxWalks = Integer.MAX_VALUE;
    trap.depth = CLASS_FRAMES;
    return trap;
  }

  /** A trap for the calls that events make from a package, given by the last part of its name. */
  public static ExceptionTrap inPackage(String name, PortCall call, int sitesToPass) {
    ExceptionTrap trap = new ExceptionTrap(call, false, shard -> true, sitesToPass);
    String part = "." + name + ".";
    trap.within = frame -> frame.getClassName().contains(part);
    return trap;
  }

  /** A new trap that throws only where this one has thrown. */
  public ExceptionTrap again() {
    ExceptionTrap trap = new ExceptionTrap(call, inBackground, shards, 0);
    trap.within = within;
    trap.depth = depth;
    trap.onlySite = lastSite;
    return trap;
  }

  /** The exception that this trap has thrown, or null if it has not thrown yet. */
  public @Nullable InjectedException thrown() {
    return thrown;
  }

  /** Makes the next matching call throw. */
  public void throwOnNextCall() {
    isHurried = true;
  }

  /** The exception to throw from this call, or null. */
  @Nullable InjectedException onCall(SimShard shard, boolean isBackground, PortCall actual) {
    if (thrown != null || actual != call || isBackground != inBackground || !shards.test(shard)) {
      return null;
    }
    if (walks > maxWalks) {
      return null;
    }
    boolean isLastChance = ++walks > maxWalks || isHurried;
    List<StackFrame> frames = callSite();
    if (within != null && frames.stream().noneMatch(within)) {
      return null;
    }
    List<String> site =
        frames.stream().map(frame -> frame.getFileName() + ":" + frame.getLineNumber()).toList();
    boolean isDue =
        onlySite == null
            ? isLastChance || (passed.add(site) && passed.size() > sitesToPass)
            : site.equals(onlySite);
    if (isDue) {
      lastSite = site;
      thrown = new InjectedException(shard.name() + " " + call + " " + String.join(" < ", site));
    }
    return thrown;
  }

  /**
   * The innermost stack frames of the calling code. Ignores the JDK's frames, which differ between
   * JVMs.
   */
  private List<StackFrame> callSite() {
    return STACK.walk(frames ->
        frames
            .takeWhile(frame -> !frame.getClassName().equals(Scheduler.class.getName()))
            .filter(frame -> frame.getClassName().startsWith("dev.tidemark."))
            .filter(frame -> !frame.getClassName().startsWith("dev.tidemark.virtual."))
            .filter(new WithoutGuards())
            .limit(depth)
            .toList());
  }
}
