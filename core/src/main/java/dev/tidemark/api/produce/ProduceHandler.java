package dev.tidemark.api.produce;

import dev.tidemark.api.CurrentLeaders;
import dev.tidemark.env.Timers;
import dev.tidemark.network.Request;
import dev.tidemark.network.RequestHandler;
import dev.tidemark.partition.request.PartitionRouter;
import dev.tidemark.transaction.WriteVerifier;
import org.apache.kafka.common.errors.InvalidRequiredAcksException;
import org.apache.kafka.common.message.ProduceRequestData;

/** Produce: appends each partition's batch, and responds as the request's acks require. */
public final class ProduceHandler implements RequestHandler {
  private final PartitionRouter router;
  private final WriteVerifier verifier;
  private final Timers timers;
  private final CurrentLeaders leaders;

  public ProduceHandler(
      PartitionRouter router, WriteVerifier verifier, Timers timers, CurrentLeaders leaders) {
    this.router = router;
    this.verifier = verifier;
    this.timers = timers;
    this.leaders = leaders;
  }

  @Override
  public void handle(Request request) {
    ProduceRequestData data = request.data(ProduceRequestData.class);
    short acks = data.acks();
    if (acks < -1 || acks > 1) {
      request.fail(new InvalidRequiredAcksException("acks is " + acks + "; it must be -1, 0 or 1"));
      return;
    }
    DelayedProduce response = new DelayedProduce(request, acks, data.timeoutMs(), timers, leaders);
    new ProduceRun(request, response, router).start(verifier);
  }
}
