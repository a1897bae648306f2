package dev.tidemark.repair.compare;

import dev.tidemark.network.Request;
import dev.tidemark.network.RequestHandler;
import dev.tidemark.shard.Join;
import dev.tidemark.shard.ShardCalls;
import java.util.List;
import java.util.function.BiPredicate;
import org.apache.kafka.common.message.DescribeLogDirsRequestData;
import org.apache.kafka.common.message.DescribeLogDirsResponseData;
import org.apache.kafka.common.protocol.Errors;

/** Handles DescribeLogDirs requests that carry a {@link CompareField}. */
public final class CompareHandler implements RequestHandler {
  private final ShardCalls<FollowerCalls> shards;
  private final BiPredicate<Integer, String> isInterBroker;

  /** {@code isInterBroker} says whether a broker may send replication requests to a listener. */
  public CompareHandler(
      ShardCalls<FollowerCalls> shards, BiPredicate<Integer, String> isInterBroker) {
    this.shards = shards;
    this.isInterBroker = isInterBroker;
  }

  @Override
  public void handle(Request request) {
    CompareField.Calls calls = CompareField.callsIn(request.data(DescribeLogDirsRequestData.class));
    if (calls == null || calls.calls().isEmpty()) {
      request.respond(
          new DescribeLogDirsResponseData().setErrorCode(Errors.INVALID_REQUEST.code()));
    } else if (!isInterBroker.test(calls.leaderId(), request.client().listenerName().value())) {
      request.respond(
          new DescribeLogDirsResponseData()
              .setErrorCode(Errors.CLUSTER_AUTHORIZATION_FAILED.code()));
    } else {
      serve(request, calls);
    }
  }

  private void serve(Request request, CompareField.Calls calls) {
    // Limits a connection to one such request at a time, even if it pipelines more.
    request.suspend();
    PeerCall.Result[] replies = new PeerCall.Result[calls.calls().size()];
    Join join =
        Join.of(
            replies.length,
            () -> {
              request.respond(CompareField.response(List.of(replies)));
              request.endSuspension();
            });
    for (int i = 0; i < replies.length; i++) {
      int index = i;
      PeerCall call = calls.calls().get(i);
      shards.<PeerCall.Result>call(
          shards.placement().ownerOf(call.id().topic(), call.id().partition()),
          (followers, done) -> followers.serve(calls.leaderId(), call, done),
          reply -> {
            replies[index] = reply;
            join.arrive();
          },
          request::onHandlerFailure);
    }
  }
}
