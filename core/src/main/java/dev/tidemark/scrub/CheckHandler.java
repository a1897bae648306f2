package dev.tidemark.scrub;

import dev.tidemark.env.Background;
import dev.tidemark.log.RangeCheck;
import dev.tidemark.network.Request;
import dev.tidemark.network.RequestHandler;
import java.util.Objects;
import org.apache.kafka.common.message.DescribeLogDirsRequestData;

/** Handles DescribeLogDirs requests that carry a {@link CheckField}, and passes on the others. */
public final class CheckHandler implements RequestHandler {
  private final RequestHandler next;
  private final Scrubber scrubber;
  private final Background background;

  public CheckHandler(RequestHandler next, Scrubber scrubber, Background background) {
    this.next = next;
    this.scrubber = scrubber;
    this.background = background;
  }

  @Override
  public void handle(Request request) {
    CheckQuery query = CheckField.queryIn(request.data(DescribeLogDirsRequestData.class));
    if (query == null) {
      next.handle(request);
      return;
    }
    request.takesLonger(); // one scan per connection, however many requests it pipelines
    scrubber.check(
        query,
        check -> {
          if (check == null) {
            request.answer(CheckField.notAvailable());
            request.tookIn();
          } else {
            respond(request, check);
          }
        });
  }

  private void respond(Request request, RangeCheck check) {
    background.run(
        LocalChecks.QUEUE,
        () -> CheckField.response(check),
        (response, failure) -> {
          if (response == null) {
            request.fail(Objects.requireNonNull(failure));
          } else {
            request.answer(response);
          }
          request.tookIn();
        });
  }
}
