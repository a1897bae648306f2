package dev.tidemark.schemas.avro;

import com.fasterxml.jackson.databind.JsonNode;
import java.io.IOException;
import java.math.BigDecimal;
import java.math.BigInteger;
import java.util.Arrays;
import org.apache.avro.LogicalTypes;
import org.apache.avro.Schema;
import org.jspecify.annotations.Nullable;

/**
 * The logical type {@code decimal}, as a JSON number. In Avro's JSON encoding it is a string of raw
 * bytes, where "19.99" would stand for 2114127281.21.
 *
 * @param fixedSize 0 for the type bytes
 */
record AvroDecimal(int precision, int scale, int fixedSize) {
  /** Numbers beyond it are slow to convert, and stay bytes. */
  private static final int MAX_DIGITS = 1_000;

  static @Nullable AvroDecimal of(Schema schema) {
    int fixedSize = schema.getType() == Schema.Type.FIXED ? schema.getFixedSize() : 0;
    return schema.getLogicalType() instanceof LogicalTypes.Decimal type
            && Math.max(type.getPrecision(), fixedSize) <= MAX_DIGITS
        ? new AvroDecimal(type.getPrecision(), type.getScale(), fixedSize)
        : null;
  }

  String toNumber(byte[] bytes) throws IOException {
    if (bytes.length > MAX_DIGITS) {
      throw new IOException("a decimal is far beyond its precision");
    }
    return new BigDecimal(bytes.length == 0 ? BigInteger.ZERO : new BigInteger(bytes), scale)
        .toPlainString();
  }

  /** Takes a number, also in quotes. Returns null if it is none, or does not fit. */
  byte @Nullable [] toBytes(JsonNode json) {
    if (json.asText().length() > 2 * MAX_DIGITS) {
      return null;
    }
    BigDecimal number;
    try {
      number = new BigDecimal(json.asText()).stripTrailingZeros();
    } catch (NumberFormatException | ArithmeticException e) {
      return null;
    }
    if (number.scale() > scale
        || (number.signum() != 0
            && (long) number.precision() - number.scale() > precision - scale)) {
      return null;
    }
    byte[] digits = number.setScale(scale).unscaledValue().toByteArray();
    byte[] bytes = new byte[Math.max(fixedSize, digits.length)];
    Arrays.fill(bytes, (byte) (number.signum() < 0 ? -1 : 0));
    System.arraycopy(digits, 0, bytes, bytes.length - digits.length, digits.length);
    return bytes;
  }

  String describe() {
    return "a number with at most %d digits before its point and %d after it"
        .formatted(precision - scale, scale);
  }
}
