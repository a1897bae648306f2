package dev.tidemark.repair.scrub;

import dev.tidemark.env.Background;
import dev.tidemark.env.Reply;
import dev.tidemark.log.check.RangeCheck;
import dev.tidemark.network.Request;
import dev.tidemark.network.RequestHandler;
import dev.tidemark.shard.ShardCalls;
import java.util.Optional;
import org.apache.kafka.common.message.DescribeLogDirsRequestData;

/** Handles DescribeLogDirs requests that carry a {@link CheckField}, and passes on the others. */
public final class CheckHandler implements RequestHandler {
  private final RequestHandler next;
  private final ShardCalls<Scrubber> scrubbers;
  private final Background background;

  public CheckHandler(RequestHandler next, ShardCalls<Scrubber> scrubbers, Background background) {
    this.next = next;
    this.scrubbers = scrubbers;
    this.background = background;
  }

  @Override
  public void handle(Request request) {
    CheckQuery query = CheckField.queryIn(request.data(DescribeLogDirsRequestData.class));
    if (query == null) {
      next.handle(request);
      return;
    }
    request.suspend(); // one scan per connection, however many requests it pipelines
    scrubbers.<Optional<RangeCheck>>call(
        scrubbers.placement().ownerOf(query.topic(), query.partition()),
        (scrubber, done) -> scrubber.check(query, check -> done.accept(Optional.ofNullable(check))),
        check -> {
          if (check.isEmpty()) {
            request.respond(CheckField.notAvailable());
            request.endSuspension();
          } else {
            respond(request, check.get());
          }
        },
        request::onHandlerFailure);
  }

  private void respond(Request request, RangeCheck check) {
    background.run(
        LocalChecks.QUEUE,
        () -> CheckField.response(check),
        Reply.of(request::respond, request::fail, request::endSuspension));
  }
}
