package dev.tidemark.protocol.field;

import java.util.Optional;
import java.util.function.BooleanSupplier;
import org.apache.kafka.common.protocol.Message;

/**
 * The tagged field of Metadata and ListTransactions that reports whether ACLs hide entries from the
 * caller. For Metadata it covers all topics, not only the requested ones. A response has the field
 * only if the request does and the node has an authorizer.
 */
public final class FilteredField {

  private FilteredField() {}

  public static <T extends Message> T request(T request) {
    PrivateField.FILTERED.putLong(request, 0);
    return request;
  }

  public static boolean isRequested(Message request) {
    return isFiltered(request).isPresent();
  }

  /** Adds the field to {@code response} if {@code request} has it. */
  public static void respond(Message request, Message response, BooleanSupplier isFiltered) {
    if (isRequested(request)) {
      PrivateField.FILTERED.putLong(response, isFiltered.getAsBoolean() ? 1 : 0);
    }
  }

  /** Empty if the response lacks the field. */
  public static Optional<Boolean> isFiltered(Message response) {
    long value = PrivateField.FILTERED.longIn(response, -1);
    return value < 0 ? Optional.empty() : Optional.of(value > 0);
  }
}
