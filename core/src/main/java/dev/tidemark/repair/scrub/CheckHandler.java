package dev.tidemark.repair.scrub;

import static java.util.Objects.requireNonNull;

import dev.tidemark.env.Background;
import dev.tidemark.env.Reply;
import dev.tidemark.log.check.RangeCheck;
import dev.tidemark.network.Request;
import dev.tidemark.network.RequestHandler;
import dev.tidemark.shard.ShardCalls;
import java.util.Optional;
import org.apache.kafka.common.message.DescribeLogDirsRequestData;

/** Handles DescribeLogDirs requests that carry a {@link CheckField}. */
public final class CheckHandler implements RequestHandler {
  private final ShardCalls<Scrubber> scrubbers;
  private final Background background;

  public CheckHandler(ShardCalls<Scrubber> scrubbers, Background background) {
    this.scrubbers = scrubbers;
    this.background = background;
  }

  @Override
  public void handle(Request request) {
    CheckQuery query =
        requireNonNull(CheckField.queryIn(request.data(DescribeLogDirsRequestData.class)));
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
