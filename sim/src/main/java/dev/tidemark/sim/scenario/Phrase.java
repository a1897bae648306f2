package dev.tidemark.sim.scenario;

import java.util.ArrayList;
import java.util.EnumMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;

/**
 * The syntax pattern of a step: literal words, {@link Slot}s in capitals, optional parts in
 * brackets, and alternatives separated by bars, as in {@code kill BROKERS} or {@code BROKERS
 * fetch|fetches [NUMBER times]}.
 */
final class Phrase {
  private final String pattern;
  private final List<Part> parts;

  private sealed interface Part {}

  private record Literal(List<String> words, String label) implements Part {}

  private record SlotPart(Slot slot) implements Part {}

  private record Optional(List<Part> parts) implements Part {}

  Phrase(String pattern) {
    this.pattern = pattern;
    this.parts = parse(List.of(pattern.replace("[", "[ ").replace("]", " ]").split(" ")));
  }

  private static List<Part> parse(List<String> tokens) {
    List<Part> parts = new ArrayList<>();
    for (int i = 0; i < tokens.size(); i++) {
      String token = tokens.get(i);
      if (token.equals("[")) {
        int end = endOf(tokens, i);
        parts.add(new Optional(parse(tokens.subList(i + 1, end))));
        i = end;
      } else {
        parts.add(part(token));
      }
    }
    return parts;
  }

  private static int endOf(List<String> tokens, int start) {
    int depth = 0;
    int at = start;
    do {
      depth += tokens.get(at).equals("[") ? 1 : tokens.get(at).equals("]") ? -1 : 0;
      at++;
    } while (depth > 0);
    return at - 1;
  }

  private static Part part(String token) {
    for (Slot slot : Slot.values()) {
      if (slot.name().equals(token)) {
        return new SlotPart(slot);
      }
    }
    List<String> words = List.of(token.toLowerCase(Locale.ROOT).split("\\|"));
    return new Literal(words, "'" + token.replace("|", "' or '") + "'");
  }

  /** The words of a line that fill each slot of a phrase. */
  static final class Args {
    private final Map<Slot, List<String>> words = new EnumMap<>(Slot.class);

    boolean has(Slot slot) {
      return words.containsKey(slot);
    }

    /** Returns the slot's words without 'and'; empty if the slot was omitted. */
    List<String> all(Slot slot) {
      return words.getOrDefault(slot, List.of()).stream().filter(w -> !w.equals("and")).toList();
    }

    String one(Slot slot) {
      return all(slot).get(0);
    }

    int number(Slot slot) {
      return parse(one(slot));
    }

    /** Returns the slot's number, or the default if the slot was omitted. */
    int number(Slot slot, int defaultValue) {
      return has(slot) ? number(slot) : defaultValue;
    }

    List<Integer> numbers(Slot slot) {
      return all(slot).stream().map(Args::parse).toList();
    }

    private static int parse(String number) {
      try {
        return Integer.parseInt(number);
      } catch (NumberFormatException e) {
        throw new InvalidScenarioException(number + " is too large");
      }
    }
  }

  /** The furthest position that any phrase matched in a line, and the tokens expected there. */
  static final class Hints {
    private int reached;
    private final List<String> possible = new ArrayList<>();

    private void expect(int position, String label) {
      if (position > reached) {
        reached = position;
        possible.clear();
      }
      if (position == reached && !possible.contains(label)) {
        possible.add(label);
      }
    }

    int reached() {
      return reached;
    }

    List<String> possible() {
      return possible;
    }
  }

  /** Whether a line matches this phrase; if so, fills {@code args}. */
  boolean matches(List<String> line, Args args, Hints hints) {
    return matches(parts, line, 0, args, hints);
  }

  private static boolean matches(
      List<Part> remaining, List<String> line, int at, Args args, Hints hints) {
    if (remaining.isEmpty()) {
      if (at < line.size()) {
        hints.expect(at, "the end of the line");
      }
      return at == line.size();
    }
    List<Part> rest = remaining.subList(1, remaining.size());
    if (remaining.get(0) instanceof Optional optional) {
      List<Part> with = new ArrayList<>(optional.parts);
      with.addAll(rest);
      return matches(with, line, at, args, hints) || matches(rest, line, at, args, hints);
    }
    if (remaining.get(0) instanceof Literal literal) {
      if (at < line.size() && literal.words.contains(line.get(at).toLowerCase(Locale.ROOT))) {
        return matches(rest, line, at + 1, args, hints);
      }
      hints.expect(at, literal.label);
      return false;
    }
    return matches(((SlotPart) remaining.get(0)).slot, rest, line, at, args, hints);
  }

  private static boolean matches(
      Slot slot, List<Part> rest, List<String> line, int at, Args args, Hints hints) {
    int end = at;
    while (end < line.size()
        && slot.accepts(line.get(end))
        && (end == at || slot.acceptsSeveral())) {
      end++;
    }
    if (end == at || (slot.acceptsSeveral() && end == line.size() && !rest.isEmpty())) {
      hints.expect(end, slot.label());
    }
    for (; end > at; end--) {
      if (matches(rest, line, end, args, hints)) {
        args.words.put(slot, List.copyOf(line.subList(at, end)));
        return true;
      }
    }
    return false;
  }

  /** The pattern, as the reference documents it. */
  @Override
  public String toString() {
    return pattern;
  }
}
