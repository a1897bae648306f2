package dev.tidemark.node;

import dev.tidemark.controller.liveness.BrokerProbe;
import dev.tidemark.env.Dialer;
import dev.tidemark.env.Timers;
import dev.tidemark.network.RequestHandler;
import dev.tidemark.protocol.PeerConnection;
import dev.tidemark.protocol.field.PrivateField;
import dev.tidemark.quorum.QuorumAddress;
import dev.tidemark.quorum.QuorumVoter;
import java.util.List;
import java.util.Objects;
import java.util.function.Consumer;
import java.util.function.Supplier;
import org.apache.kafka.common.message.AllocateProducerIdsRequestData;
import org.apache.kafka.common.message.AllocateProducerIdsResponseData;
import org.apache.kafka.common.protocol.ApiKeys;
import org.apache.kafka.common.protocol.ApiMessage;
import org.apache.kafka.image.MetadataImage;
import org.apache.kafka.metadata.BrokerRegistration;

/**
 * Has another voter confirm that a broker refuses connections, since a firewall may refuse only
 * this node's. Also serves such requests. Used on the control shard.
 *
 * <p>The request is an AllocateProducerIds of no broker, which needs ClusterAction and which
 * earlier releases reject without an effect. Such a rejection counts as a confirmation, so that
 * failovers stay fast during a rolling upgrade.
 */
final class WitnessedProbe implements BrokerProbe {
  /** Longer than the witness's own attempt. */
  private static final long TIMEOUT_MS = 1_500;

  private static final long REFUSED = 1;
  private static final long UNCLEAR = 0;

  private final int nodeId;
  private final BrokerProbe own;
  private final Supplier<List<QuorumVoter>> voters;
  private final Dialer dialer;
  private final Timers timers;

  /** {@code dialer} connects to controller listeners. */
  WitnessedProbe(
      int nodeId,
      BrokerProbe own,
      Supplier<List<QuorumVoter>> voters,
      Dialer dialer,
      Timers timers) {
    this.nodeId = nodeId;
    this.own = own;
    this.voters = voters;
    this.dialer = dialer;
    this.timers = timers;
  }

  @Override
  public void probe(BrokerRegistration broker, Consumer<Outcome> whenDone) {
    own.probe(broker, whenDone);
  }

  @Override
  public void confirm(BrokerRegistration broker, Consumer<Outcome> whenDone) {
    List<QuorumAddress> witnesses =
        voters.get().stream()
            .filter(voter -> voter.nodeId() != nodeId && voter.nodeId() != broker.id())
            .map(QuorumVoter::address)
            .filter(Objects::nonNull)
            .toList();
    if (witnesses.isEmpty()) {
      whenDone.accept(Outcome.REFUSED);
      return;
    }
    Verdict verdict = new Verdict(witnesses.size(), whenDone);
    witnesses.forEach(witness -> ask(witness, broker, verdict));
  }

  private void ask(QuorumAddress witness, BrokerRegistration broker, Verdict verdict) {
    var request = new AllocateProducerIdsRequestData().setBrokerId(-1).setBrokerEpoch(-1);
    PrivateField.WITNESS.putLong(request, broker.epoch());
    PeerConnection connection =
        new PeerConnection(dialer, timers, "raft-" + nodeId, witness.host(), witness.port());
    connection.send(
        ApiKeys.ALLOCATE_PRODUCER_IDS,
        (short) 0,
        request,
        TIMEOUT_MS,
        new PeerConnection.ResponseHandler() {
          @Override
          public void onResponse(ApiMessage response) {
            connection.close();
            verdict.add(PrivateField.WITNESS.longIn(response, REFUSED) == REFUSED);
          }

          @Override
          public void onFailed(PeerConnection.Failure failure) {
            connection.close();
            verdict.add(false);
          }
        });
  }

  /** Serves a request for a confirmation, and passes any other one to {@code allocation}. */
  RequestHandler asWitness(Supplier<MetadataImage> image, RequestHandler allocation) {
    return request -> {
      long epoch = PrivateField.WITNESS.longIn(request.body().data(), -1);
      if (epoch < 0) {
        allocation.handle(request);
        return;
      }
      Consumer<Outcome> respond =
          outcome -> {
            var response = new AllocateProducerIdsResponseData();
            PrivateField.WITNESS.putLong(response, outcome == Outcome.REFUSED ? REFUSED : UNCLEAR);
            request.respond(response);
          };
      image.get().cluster().brokers().values().stream()
          .filter(broker -> broker.epoch() == epoch)
          .findAny()
          .ifPresentOrElse(
              broker -> own.probe(broker, respond), () -> respond.accept(Outcome.UNCLEAR));
    };
  }

  /** One confirmation is enough, since the other witnesses may be down. */
  private static final class Verdict {
    private final Consumer<Outcome> whenDone;
    private int remaining;

    Verdict(int witnesses, Consumer<Outcome> whenDone) {
      this.remaining = witnesses;
      this.whenDone = whenDone;
    }

    void add(boolean confirms) {
      if (remaining > 0) {
        remaining = confirms ? 0 : remaining - 1;
        if (remaining == 0) {
          whenDone.accept(confirms ? Outcome.REFUSED : Outcome.UNCLEAR);
        }
      }
    }
  }
}
