package dev.tidemark.protocol.request;

import java.util.ArrayDeque;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;

/**
 * Upper bounds on the cost of a regular expression in RE2/J, estimated in one pass over its text.
 * Invalid syntax gets an arbitrary estimate; RE2/J rejects it afterwards.
 */
final class RegexCost {
  private static final Pattern COUNT = Pattern.compile("\\{(\\d{1,4})(,(\\d{1,4})?)?}");
  private static final Pattern FLAGS = Pattern.compile("\\?([imsU-]*)[:)]");
  private static final Pattern HEX =
      Pattern.compile("x(?:\\{0*+(\\p{XDigit}{0,6})}|(\\p{XDigit}{2}))");
  private static final Pattern NAMED_CLASS = Pattern.compile("\\[:\\^?[a-z]+:]");

  /**
   * RE2/J's case folding never terminates for U+1C80 to U+1C88, which are variants of Cyrillic
   * letters.
   */
  private static final int FIRST_UNFOLDABLE = 0x1c80;

  private static final int LAST_UNFOLDABLE = 0x1c88;

  /** The stack depth that a group adds, in units of the stack that one matcher branch uses. */
  private static final int GROUP_FRAMES = 8;

  private static final int OPTIONAL_FRAMES = 4;
  private static final int UNICODE_CLASS_SIZE = 100;

  /**
   * RE2/J copies a literal whenever it appends a character; copying this many characters costs one
   * step.
   */
  private static final int COPIED_PER_STEP = 256;

  /** The cost of a subexpression, as doubles because nested repetitions overflow any integer. */
  private static final class Part {
    double size;
    double branches;
    double depth;

    Part(double size, double branches, double depth) {
      this.size = size;
      this.branches = branches;
      this.depth = depth;
    }
  }

  /** An open group: its finished alternatives, its current alternative, and the last item read. */
  private static final class Group {
    final Part finished = new Part(0, 0, 0);
    Part current = new Part(0, 0, 0);
    Part last = new Part(0, 0, 0);
    int alternatives;

    void add(Part item) {
      current.size += last.size;
      current.branches += last.branches;
      current.depth = Math.max(current.depth, last.depth);
      last = item;
    }

    void endAlternative() {
      add(new Part(0, 0, 0));
      finished.size += current.size + 1;
      finished.branches = Math.max(finished.branches, current.branches);
      finished.depth = Math.max(finished.depth, current.depth);
      current = new Part(0, 0, 0);
      alternatives++;
    }

    Part end() {
      endAlternative();
      return new Part(
          finished.size + 1, finished.branches + alternatives + 2, finished.depth + GROUP_FRAMES);
    }
  }

  private final String regex;
  private final ArrayDeque<Group> enclosing = new ArrayDeque<>();
  private final Part whole;
  private Group group = new Group();
  private int at;
  private int literalLength;
  private boolean ignoresCase;
  private boolean foldsEndlessly;

  RegexCost(String regex) {
    this.regex = regex;
    while (at < regex.length()) {
      readItem();
    }
    while (!enclosing.isEmpty()) {
      closeGroup();
    }
    whole = group.end();
  }

  /**
   * The number of instructions once repetitions are expanded. Matching takes that many steps per
   * character.
   */
  double size() {
    return whole.size;
  }

  /** How many branches the matcher follows, recursively, without reading a character. */
  double branches() {
    return whole.branches;
  }

  /** How deep the compiler or the matcher recurses. */
  double depth() {
    return Math.max(whole.depth, whole.branches);
  }

  boolean foldsEndlessly() {
    return foldsEndlessly;
  }

  private void readItem() {
    Matcher count = regex.charAt(at) == '{' ? take(COUNT) : null;
    if (count != null) {
      int min = Integer.parseInt(count.group(1));
      boolean isOpen = count.group(2) != null && count.group(3) == null;
      int max = count.group(3) == null ? min : Integer.parseInt(count.group(3));
      repeat(Math.max(1, Math.max(min, max)), isOpen ? 1 : Math.max(0, max - min));
      return;
    }
    int next = next();
    switch (next) {
      case '(' -> openGroup();
      case ')' -> closeGroup();
      case '|' -> {
        literalLength = 0;
        group.endAlternative();
      }
      case '*', '+', '?' -> repeat(1, 1);
      case '[' -> group.add(new Part(readClass(), 0, 0));
      case '^', '$' -> group.add(new Part(1, 1, 0));
      case '\\' -> readEscapedItem();
      default -> addLiteral(next);
    }
  }

  private void repeat(int copies, int optional) {
    Part item = group.last;
    item.size = item.size * copies + optional;
    item.branches = item.branches * copies + Math.min(optional, item.branches > 0 ? optional : 1);
    item.depth += 1 + OPTIONAL_FRAMES * optional;
  }

  private void openGroup() {
    Matcher flags = take(FLAGS);
    ignoresCase |= flags != null && flags.group(1).contains("i");
    if (flags == null || flags.group().endsWith(":")) {
      enclosing.push(group);
      group = new Group();
    }
  }

  private void closeGroup() {
    if (!enclosing.isEmpty()) {
      Part closed = group.end();
      group = enclosing.pop();
      group.add(closed);
    }
  }

  private void readEscapedItem() {
    if (skip("Q")) {
      while (at < regex.length() && !skip("\\E")) {
        addLiteral(next());
      }
    } else if (skipUnicodeClass()) {
      group.add(new Part(UNICODE_CLASS_SIZE, 0, 0));
    } else if (skip("b") || skip("B") || skip("A") || skip("z")) {
      group.add(new Part(1, 1, 0));
    } else {
      addLiteral(readEscape());
    }
  }

  private void addLiteral(int codePoint) {
    group.add(new Part(1 + fold(codePoint, codePoint), 0, 0));
    group.current.size += (double) literalLength++ / COPIED_PER_STEP;
  }

  private double readClass() {
    double size = 1;
    boolean _ = skip("^");
    do { // a ] that comes first is a literal
      if (regex.startsWith("\\p", at) || regex.startsWith("\\P", at)) {
        at++;
        size += skipUnicodeClass() ? UNICODE_CLASS_SIZE : 0;
      } else if (take(NAMED_CLASS) == null && !skipPerlClass()) {
        int low = readClassCharacter();
        boolean isRange = !regex.startsWith("-]", at) && skip("-");
        size += fold(low, isRange ? readClassCharacter() : low);
      }
    } while (at < regex.length() && !skip("]"));
    return size;
  }

  private boolean skipPerlClass() {
    return "dDsSwW".chars().anyMatch(name -> skip("\\" + (char) name));
  }

  private int readClassCharacter() {
    return skip("\\") ? readEscape() : next();
  }

  /** Returns the cost of case-folding a range, which RE2/J does one character at a time. */
  private double fold(int low, int high) {
    foldsEndlessly |= ignoresCase && low <= LAST_UNFOLDABLE && high >= FIRST_UNFOLDABLE;
    return ignoresCase ? Math.max(0, high - low) / (double) COPIED_PER_STEP : 0;
  }

  /**
   * Reads an escaped character. Only hex escapes are decoded, since the others have code points too
   * low to affect the cost.
   */
  private int readEscape() {
    Matcher hex = take(HEX);
    if (hex == null) {
      return next();
    }
    return Integer.parseInt("0" + hex.group(hex.group(1) == null ? 2 : 1), 16);
  }

  private boolean skipUnicodeClass() {
    if (!skip("p") && !skip("P")) {
      return false;
    }
    if (next() == '{') {
      int end = regex.indexOf('}', at);
      at = end < 0 ? regex.length() : end + 1;
    }
    return true;
  }

  private int next() {
    int codePoint = at < regex.length() ? regex.codePointAt(at) : 0;
    at = Math.min(regex.length(), at + Character.charCount(codePoint));
    return codePoint;
  }

  private boolean skip(String text) {
    boolean found = regex.startsWith(text, at);
    at += found ? text.length() : 0;
    return found;
  }

  private @Nullable Matcher take(Pattern pattern) {
    Matcher matcher = pattern.matcher(regex).region(at, regex.length());
    if (!matcher.lookingAt()) {
      return null;
    }
    at = matcher.end();
    return matcher;
  }
}
