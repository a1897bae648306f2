package dev.tidemark.api.transaction;

import com.google.re2j.Pattern;
import com.google.re2j.PatternSyntaxException;
import dev.tidemark.api.RegexLimit;
import dev.tidemark.env.Timers;
import dev.tidemark.network.Request;
import dev.tidemark.network.RequestHandler;
import dev.tidemark.transaction.TransactionCoordinator;
import java.util.ArrayList;
import java.util.Iterator;
import org.apache.kafka.common.message.ListTransactionsRequestData;
import org.apache.kafka.common.message.ListTransactionsResponseData;
import org.apache.kafka.common.message.ListTransactionsResponseData.TransactionState;
import org.apache.kafka.common.protocol.Errors;

/** ListTransactions: this coordinator's transactional ids, filtered (KIP-664, 994 and 1152). */
public final class ListTransactionsHandler implements RequestHandler {
  /** Other events run after so many steps of matching. */
  private static final long STEPS_PER_EVENT = 1_000_000;

  private final TransactionCoordinator coordinator;
  private final Timers timers;

  public ListTransactionsHandler(TransactionCoordinator coordinator, Timers timers) {
    this.coordinator = coordinator;
    this.timers = timers;
  }

  @Override
  public void handle(Request request) {
    ListTransactionsRequestData data = request.data(ListTransactionsRequestData.class);
    String regex = data.transactionalIdPattern();
    if (regex == null || regex.isEmpty()) {
      request.answer(coordinator.list(data, id -> true));
    } else {
      RegexLimit limit = RegexLimit.check(regex);
      new Matching(request, limit, compile(regex), coordinator.list(data, id -> true)).run();
    }
  }

  private static Pattern compile(String regex) {
    try {
      return Pattern.compile(regex);
    } catch (PatternSyntaxException e) {
      throw Errors.INVALID_REGULAR_EXPRESSION.exception(e.getMessage());
    }
  }

  /** Removes the ids that do not match from a response, over as many events as that needs. */
  private final class Matching implements Runnable {
    private final Request request;
    private final RegexLimit limit;
    private final Pattern pattern;
    private final ListTransactionsResponseData response;
    private final Iterator<TransactionState> remaining;

    Matching(
        Request request, RegexLimit limit, Pattern pattern, ListTransactionsResponseData response) {
      this.request = request;
      this.limit = limit;
      this.pattern = pattern;
      this.response = response;
      this.remaining = response.transactionStates().iterator();
      response.setTransactionStates(new ArrayList<>());
    }

    @Override
    public void run() {
      for (long steps = 0; steps < STEPS_PER_EVENT && remaining.hasNext(); ) {
        TransactionState state = remaining.next();
        steps += limit.stepsFor(state.transactionalId());
        if (pattern.matches(state.transactionalId())) {
          response.transactionStates().add(state);
        }
      }
      if (!remaining.hasNext()) {
        request.answer(response);
      } else if (!request.isAbandoned()) {
        var unused = timers.schedule(0, () -> request.goOn(this));
      }
    }
  }
}
