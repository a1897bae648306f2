package dev.tidemark.api.transaction;

import com.google.re2j.Pattern;
import com.google.re2j.PatternSyntaxException;
import dev.tidemark.env.Background;
import dev.tidemark.env.Reply;
import dev.tidemark.network.Request;
import dev.tidemark.network.RequestHandler;
import dev.tidemark.network.Steps;
import dev.tidemark.protocol.request.RegexLimit;
import dev.tidemark.transaction.TransactionCoordinator;
import java.util.ArrayList;
import java.util.Iterator;
import org.apache.kafka.common.message.ListTransactionsRequestData;
import org.apache.kafka.common.message.ListTransactionsResponseData;
import org.apache.kafka.common.message.ListTransactionsResponseData.TransactionState;
import org.apache.kafka.common.protocol.Errors;
import org.jspecify.annotations.Nullable;

/** ListTransactions: this coordinator's transactional ids, filtered (KIP-664, 994 and 1152). */
public final class ListTransactionsHandler implements RequestHandler {
  private static final String QUEUE = "transaction-patterns";

  /** A background task yields to other requests after this many matching steps. */
  private static final long STEPS_PER_TASK = 1_000_000;

  private final TransactionCoordinator coordinator;
  private final Background background;

  public ListTransactionsHandler(TransactionCoordinator coordinator, Background background) {
    this.coordinator = coordinator;
    this.background = background;
  }

  @Override
  public void handle(Request request) {
    ListTransactionsRequestData data = request.data(ListTransactionsRequestData.class);
    String regex = data.transactionalIdPattern();
    if (regex == null || regex.isEmpty()) {
      respond(request, coordinator.list(data, id -> true));
    } else {
      new Matching(request, regex, coordinator.list(data, id -> true)).continueInBackground();
    }
  }

  private static void respond(Request request, ListTransactionsResponseData response) {
    Steps.respond(request, response, response.transactionStates().size());
  }

  private static Pattern compile(String regex) {
    try {
      return Pattern.compile(regex);
    } catch (PatternSyntaxException e) {
      throw Errors.INVALID_REGULAR_EXPRESSION.exception(e.getMessage());
    }
  }

  /**
   * Filters a response by a pattern of transactional ids, in as many background tasks as needed.
   */
  private final class Matching {
    private final Request request;
    private final String regex;
    private final ListTransactionsResponseData response;
    private final Iterator<TransactionState> remaining;
    private @Nullable RegexLimit limit;
    private @Nullable Pattern pattern;

    Matching(Request request, String regex, ListTransactionsResponseData response) {
      this.request = request;
      this.regex = regex;
      this.response = response;
      this.remaining = response.transactionStates().iterator();
      response.setTransactionStates(new ArrayList<>());
    }

    void continueInBackground() {
      background.run(
          QUEUE,
          this::matchSome,
          Reply.of(
              hasMore -> {
                if (!hasMore) {
                  request.runContinuation(() -> respond(request, response));
                } else if (!request.isAbandoned()) {
                  continueInBackground();
                }
              },
              request::onHandlerFailure));
    }

    private boolean matchSome() {
      if (limit == null || pattern == null) {
        limit = RegexLimit.check(regex);
        pattern = compile(regex);
      }
      for (long steps = 0; steps < STEPS_PER_TASK && remaining.hasNext(); ) {
        TransactionState state = remaining.next();
        steps += limit.stepsFor(state.transactionalId());
        if (pattern.matches(state.transactionalId())) {
          response.transactionStates().add(state);
        }
      }
      return remaining.hasNext();
    }
  }
}
