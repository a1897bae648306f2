package dev.tidemark.cut;

import dev.tidemark.metadata.ClusterFeatures;
import dev.tidemark.network.Request;
import dev.tidemark.network.RequestHandler;
import dev.tidemark.peer.InterBroker;
import java.util.function.Consumer;
import org.apache.kafka.common.errors.InvalidRequestException;
import org.apache.kafka.common.message.DescribeLogDirsRequestData;

/** Handles DescribeLogDirs requests that carry a {@link CutField}. */
public record CutHandler(InterBroker peers, BrokerCut local) implements RequestHandler {
  @Override
  public void handle(Request request) {
    CutRequest step = CutField.requestIn(request.data(DescribeLogDirsRequestData.class));
    if (step == null) {
      request.fail(new InvalidRequestException("The partitions of the cut are malformed."));
    } else if (!ClusterFeatures.hasUpgradedFormat(peers.view().image())) {
      request.respond(CutField.response(CutResult.of(CutResult.Status.UNSUPPORTED)));
    } else {
      request.suspend(); // one step per connection, however many requests it pipelines
      Consumer<CutResult> done = result -> request.runContinuation(() -> respond(request, result));
      if (step.step().isFromBackup()) {
        new CutRound(peers, local, request::onHandlerFailure).run(step, done);
      } else {
        local.run(step, done, request::onHandlerFailure);
      }
    }
  }

  private static void respond(Request request, CutResult result) {
    request.respond(CutField.response(result));
    request.endSuspension();
  }
}
