package dev.tidemark.api.transaction;

import com.google.re2j.Pattern;
import com.google.re2j.PatternSyntaxException;
import dev.tidemark.api.RegexLimit;
import dev.tidemark.network.Request;
import dev.tidemark.network.RequestHandler;
import dev.tidemark.transaction.TransactionCoordinator;
import java.util.function.Predicate;
import org.apache.kafka.common.message.ListTransactionsRequestData;
import org.apache.kafka.common.protocol.Errors;
import org.jspecify.annotations.Nullable;

/** ListTransactions: this coordinator's transactional ids, filtered (KIP-664, 994 and 1152). */
public final class ListTransactionsHandler implements RequestHandler {
  private final TransactionCoordinator coordinator;

  public ListTransactionsHandler(TransactionCoordinator coordinator) {
    this.coordinator = coordinator;
  }

  @Override
  public void handle(Request request) {
    ListTransactionsRequestData data = request.data(ListTransactionsRequestData.class);
    request.answer(coordinator.list(data, compile(data.transactionalIdPattern())));
  }

  private static Predicate<String> compile(@Nullable String regex) {
    if (regex == null || regex.isEmpty()) {
      return id -> true;
    }
    RegexLimit.check(regex);
    try {
      return Pattern.compile(regex)::matches;
    } catch (PatternSyntaxException e) {
      throw Errors.INVALID_REGULAR_EXPRESSION.exception(e.getMessage());
    }
  }
}
