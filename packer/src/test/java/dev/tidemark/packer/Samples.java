package dev.tidemark.packer;

import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.function.BiFunction;
import java.util.function.Function;
import java.util.function.IntFunction;
import java.util.function.IntToLongFunction;
import java.util.function.LongSupplier;
import java.util.function.Supplier;
import java.util.function.ToDoubleFunction;
import java.util.function.ToLongFunction;

/** Each kind of invokedynamic call, whose behavior {@link PlainCalls} must preserve. */
final class Samples implements Supplier<List<Object>> {
  /** All kinds of components. */
  record Point(int i, long l, double d, float f, byte b, short s, char c, boolean z, Object text) {}

  record Empty() {}

  /** Has a lambda of its own. */
  interface Greeting {
    String name();

    default Supplier<String> greeting() {
      return () -> "hello " + name();
    }
  }

  private final String field = "field";
  private long counted;

  @Override
  public List<Object> get() {
    List<Object> seen = new ArrayList<>();
    functions(seen);
    strings(seen);
    records(seen);
    return seen;
  }

  /** Callers may discard the result. */
  private long count() {
    return ++counted;
  }

  private void functions(List<Object> seen) {
    long wide = 1L << 40;
    double fraction = 0.5;
    Supplier<String> captures = () -> field + wide + fraction;
    Supplier<Object> another = () -> wide;
    BiFunction<String, Integer, Character> unbound = String::charAt;
    Function<String, StringBuilder> creates = StringBuilder::new;
    IntFunction<int[]> array = int[]::new;
    ToLongFunction<Integer> widens = Integer::intValue;
    ToDoubleFunction<Integer> unboxes = number -> number;
    IntToLongFunction plain = number -> number;
    LongSupplier bound = "four"::length;
    Runnable drops = this::count;
    drops.run();
    Greeting greeting = () -> "you";
    Comparator<String> byLength = Comparator.comparingInt(String::length);
    seen.add(counted);
    seen.add(captures.get());
    seen.add(another.get());
    seen.add(unbound.apply("abc", 1));
    seen.add(creates.apply("made").toString());
    seen.add(array.apply(3).length);
    seen.add(widens.applyAsLong(7));
    seen.add(unboxes.applyAsDouble(7));
    seen.add(plain.applyAsLong(8));
    seen.add(bound.getAsLong());
    seen.add(greeting.greeting().get());
    seen.add(byLength.compare("long", "longer"));
    seen.add(Integer.signum(((Comparator<String>) String::compareTo).compare("a", "b")));
  }

  private static void strings(List<Object> seen) {
    byte b = -1;
    short s = -2;
    char c = 'c';
    Object nothing = null;
    seen.add("b" + b + "s" + s + c + 1 + 2L + 3.5f + 4.5 + true + nothing + new Empty());
    String text = "x";
    text += c;
    seen.add(text);
  }

  private static void records(List<Object> seen) {
    Object nothing = null;
    Point one = new Point(1, 2, 3.5, 4.5f, (byte) 5, (short) 6, '7', true, "8");
    Point same = new Point(1, 2, 3.5, 4.5f, (byte) 5, (short) 6, '7', true, "8");
    seen.add(one.toString());
    seen.add(one.equals(same) && one.hashCode() == same.hashCode());
    seen.add(one.equals(new Point(1, 2, 3.5, 4.5f, (byte) 5, (short) 6, '7', true, "9")));
    seen.add(one.equals(new Point(1, 2, 3.6, 4.5f, (byte) 5, (short) 6, '7', true, "8")));
    seen.add(one.equals(nothing));
    seen.add(new Empty().toString() + new Empty().hashCode() + new Empty().equals(new Empty()));
    seen.add(new Point(1, 2, 3, 4, (byte) 5, (short) 6, '7', false, null).hashCode());
  }
}
