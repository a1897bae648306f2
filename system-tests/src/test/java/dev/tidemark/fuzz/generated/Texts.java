package dev.tidemark.fuzz.generated;

import static dev.tidemark.fuzz.generated.Plan.any;
import static java.nio.charset.StandardCharsets.UTF_8;

import java.util.Arrays;
import java.util.List;
import java.util.SplittableRandom;

/** Unusual text, as the bytes on the wire. */
final class Texts {
  static final int MAX_BYTES = Short.MAX_VALUE;

  private static final List<Integer> LENGTHS =
      List.of(249, 250, 256, 4_000, 11_000, 20_000, 32_000, 32_700, MAX_BYTES);
  private static final List<Integer> LONGEST = List.of(20_000, 32_000, MAX_BYTES);
  private static final List<String> ATOMS =
      List.of("a", ".", "", "[^a]", "\\pL", "\\Qa\\E", "[a-\\x{2000}]", "\\x{1c80}", "\u1c84", "[");
  private static final List<String> REPETITIONS =
      List.of("", "", "*", "?", "+", "|b", "{2}", "{50}", "{0,200}", "{1000}", "{0,1000}", "{9,}");

  private Texts() {}

  /** {@code fresh} makes long texts differ. */
  static byte[] of(Twist twist, long fresh, SplittableRandom random) {
    return switch (twist) {
      case LONG_ASCII -> padded("t" + fresh, (byte) 'x', any(LENGTHS, random));
      case LONG_UNICODE -> padded("t\u20ac" + fresh, (byte) 'x', any(LENGTHS, random));
      case LONGEST ->
          padded(
              (random.nextBoolean() ? "t" : "t\u20ac") + fresh, (byte) 'x', any(LONGEST, random));
      case INVALID_UTF8 -> padded("t" + fresh, (byte) 0xff, any(LENGTHS, random));
      case CONTROL_CHARACTERS -> ("../\0\r\n\"\\%s{}${a:b}" + fresh).getBytes(UTF_8);
      case SYNTAX -> regex(random);
      default -> new byte[0];
    };
  }

  private static byte[] padded(String start, byte filler, int length) {
    byte[] prefix = start.getBytes(UTF_8);
    byte[] text = Arrays.copyOf(prefix, length);
    Arrays.fill(text, prefix.length, text.length, filler);
    return text;
  }

  private static byte[] regex(SplittableRandom random) {
    String regex = any(ATOMS, random) + any(REPETITIONS, random);
    for (int steps = random.nextInt(4); steps > 0; steps--) {
      int times = Math.min(any(List.of(2, 90, 900, 3_000), random), 8_000 / (regex.length() + 1));
      regex =
          switch (random.nextInt(4)) {
            case 0 -> regex.repeat(Math.max(1, times));
            case 1 -> "(".repeat(times) + regex + ")".repeat(times);
            default -> "(" + regex + ")" + any(REPETITIONS, random);
          };
    }
    byte[] text = ((random.nextInt(3) == 0 ? "(?i)" : "") + regex).getBytes(UTF_8);
    return Arrays.copyOf(text, Math.min(text.length, MAX_BYTES));
  }
}
