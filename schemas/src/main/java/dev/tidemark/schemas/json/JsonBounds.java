package dev.tidemark.schemas.json;

import com.fasterxml.jackson.databind.JsonNode;
import java.math.BigDecimal;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.Stream;

/** Compares the keywords that limit a number, a length or a count. */
final class JsonBounds {
  /** A sign of -1 turns a lower bound into an upper one. */
  private record Bound(String type, String keyword, String exclusiveKeyword, int sign) {}

  private record Limit(BigDecimal value, boolean isExclusive) {
    boolean implies(Limit other) {
      int order = value.compareTo(other.value);
      return order < 0 || (order == 0 && (isExclusive || !other.isExclusive));
    }
  }

  private static final List<Bound> BOUNDS =
      List.of(
          new Bound("number", "maximum", "exclusiveMaximum", 1),
          new Bound("number", "minimum", "exclusiveMinimum", -1),
          count("string", "maxLength", 1),
          count("string", "minLength", -1),
          count("array", "maxItems", 1),
          count("array", "minItems", -1),
          count("object", "maxProperties", 1),
          count("object", "minProperties", -1));

  /** Beyond this, a remainder would take too long. */
  private static final int MAX_SCALE = 100;

  private JsonBounds() {}

  private static Bound count(String type, String keyword, int sign) {
    return new Bound(type, keyword, "", sign);
  }

  /** The reader's rules that the writer does not promise to keep. */
  static List<String> unmet(WrittenValues writer, JsonNode reader) {
    List<String> rules = new ArrayList<>();
    for (Bound bound : BOUNDS) {
      for (Limit needed : mayWrite(writer, bound.type) ? limits(reader, bound) : List.<Limit>of()) {
        if (promised(writer, bound).noneMatch(limit -> limit.implies(needed))) {
          rules.add(
              "the reader's %s of %s is stricter than the writer's"
                  .formatted(
                      needed.isExclusive ? bound.exclusiveKeyword : bound.keyword,
                      needed.value.multiply(BigDecimal.valueOf(bound.sign))));
        }
      }
    }
    JsonNode step = reader.path("multipleOf");
    if (step.isNumber() && mayWrite(writer, "number") && !isMultiple(writer, step.decimalValue())) {
      rules.add("the reader's multipleOf of %s is stricter than the writer's".formatted(step));
    }
    return rules;
  }

  private static boolean mayWrite(WrittenValues writer, String type) {
    return writer.types().contains(type)
        || (type.equals("number") && writer.types().contains("integer"));
  }

  private static Stream<Limit> promised(WrittenValues writer, Bound bound) {
    Stream<Limit> stated = writer.parts().stream().flatMap(part -> limits(part, bound).stream());
    boolean isLeastCount = bound.sign < 0 && !bound.type.equals("number");
    return isLeastCount
        ? Stream.concat(stated, Stream.of(new Limit(BigDecimal.ZERO, false)))
        : stated;
  }

  private static List<Limit> limits(JsonNode schema, Bound bound) {
    List<Limit> limits = new ArrayList<>();
    BigDecimal sign = BigDecimal.valueOf(bound.sign);
    JsonNode plain = schema.path(bound.keyword);
    JsonNode exclusive = schema.path(bound.exclusiveKeyword);
    if (plain.isNumber()) { // in draft 4, the exclusive keyword is a flag
      limits.add(new Limit(plain.decimalValue().multiply(sign), exclusive.booleanValue()));
    }
    if (exclusive.isNumber()) {
      limits.add(new Limit(exclusive.decimalValue().multiply(sign), true));
    }
    return limits;
  }

  private static boolean isMultiple(WrittenValues writer, BigDecimal step) {
    Stream<BigDecimal> whole =
        writer.types().contains("number") ? Stream.empty() : Stream.of(BigDecimal.ONE);
    return step.signum() > 0
        && Stream.concat(whole, writer.all("multipleOf").map(JsonNode::decimalValue))
            .filter(own -> Math.abs((long) own.scale() - step.scale()) <= MAX_SCALE)
            .anyMatch(own -> own.remainder(step).signum() == 0);
  }
}
